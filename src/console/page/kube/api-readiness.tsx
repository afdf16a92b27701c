import { signal } from '@preact/signals'
import type { VNode } from 'preact'
import { useEffect } from 'preact/hooks'
import { failureOf } from '../connection/failure.ts'
import { follow, type LiveDataSource } from '../connection/follow.ts'
import { whileVisible } from '../connection/while-visible.ts'
import { kubeResponse } from './api.ts'

const PROBE = { pauseMs: 3000, timeoutMs: 5000 }

/** Whether the API fails its own check. Then no list can be trusted to be current. */
export const isApiDown = signal(false)

/** Watches stay open and silent while the store has no quorum, so only a request shows that. */
const probe: LiveDataSource<never> = async (_, stop) => {
  while (!stop.aborted) {
    const patience = AbortSignal.any([stop, AbortSignal.timeout(PROBE.timeoutMs)])
    const isDown = await kubeResponse('/readyz', { signal: patience })
      .then((response) => response.text())
      .then(
        () => false,
        // A cluster may close this path, which says nothing of its health.
        (error: unknown) => !['forbidden', 'notFound'].includes(failureOf(error).code),
      )
    if (!stop.aborted) isApiDown.value = isDown
    await new Promise((resolve) => setTimeout(resolve, PROBE.pauseMs))
  }
}

/** Keeps {@link isApiDown} current while it is drawn, and says so if it is set. */
export function ApiReadiness(): VNode | null {
  useEffect(() => {
    const ending = new AbortController()
    follow(whileVisible(probe), ending.signal)
    return () => {
      ending.abort()
      isApiDown.value = false
    }
  }, [])
  if (!isApiDown.value) return null
  return (
    <p class="banner bad" role="status">
      The Kubernetes API is not ready. What you see may be out of date.
    </p>
  )
}
