import type { LiveDataSource } from '../../connection/follow.ts'
import { open } from '../../connection/socket.ts'
import { PodLogBuffer, type LOG_LIMITS, type PodLogLine } from './pod-log-buffer.ts'

const REDRAW_MS = 100

/** The latest lines of the log at an API path. */
export function logSource(
  path: string,
  limits?: typeof LOG_LIMITS,
): LiveDataSource<readonly PodLogLine[]> {
  return async (publish, signal) => {
    const buffer = new PodLogBuffer(limits)
    let redraw: ReturnType<typeof setTimeout> | undefined
    const show = (): void => {
      redraw = undefined
      publish(buffer.lines())
    }
    const onText = (text: string): void => {
      buffer.add(text)
      redraw ??= setTimeout(show, REDRAW_MS)
    }
    await open('kube.stream', { path }, onText, signal).ended.finally(() => clearTimeout(redraw))
    show()
  }
}
