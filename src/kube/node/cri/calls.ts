import { errorText } from '../../../base/index.ts'
import { RuntimeDownError } from '../runtime/start-error.ts'
import { hasStatus, type CriClient } from './cri-client.ts'

/** Calls the runtime, and throws `RuntimeDownError` where a failure says nothing about the pod. */
export type CriCall = CriClient['call']

/** containerd is still starting, or still works on a call of an agent that was killed. */
const BUSY = /server is not initialized yet|is reserved for|failed to set (starting|removing) state/

/** Makes a {@link CriCall} of a client. */
export function callsOf(cri: CriClient): CriCall {
  return (method, request, options) =>
    cri.call(method, request, options).catch((error: unknown) => {
      if (options?.signal?.aborted === true || !isTransient(error)) throw error
      throw new RuntimeDownError(`the runtime does not answer: ${errorText(error)}`, {
        cause: error,
      })
    })
}

/** For `catch`: what is gone needs no stopping, removing or reading. */
export function ignoreNotFound(error: unknown): undefined {
  if (!hasStatus(error, 'NotFound')) throw error
  return undefined
}

function isTransient(error: unknown): boolean {
  const text = errorText(error)
  // A failed pull quotes the registry, and can have any status.
  if (text.includes('failed to pull')) return false
  return hasStatus(error, 'Unavailable') || hasStatus(error, 'Canceled') || BUSY.test(text)
}

/** The sandbox image, if the runtime's configuration shows it. */
export async function sandboxImageName(call: CriCall): Promise<string | undefined> {
  const { info } = await call('Status', { verbose: true })
  return (
    (JSON.parse(info?.['config'] ?? '{}') as { sandboxImage?: string }).sandboxImage || undefined
  )
}
