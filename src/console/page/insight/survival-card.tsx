import type { VNode } from 'preact'
import type { ConsoleCallItem } from '../../protocol/index.ts'
import { failureOf } from '../connection/failure.ts'
import { useFollow, type LiveDataSource } from '../connection/follow.ts'
import { valueOf } from '../connection/loadable.ts'
import { call } from '../connection/socket.ts'
import { whileVisible } from '../connection/while-visible.ts'
import { Card } from '../kit/layout.tsx'
import { useFirst } from '../kit/show-more.tsx'
import { isApiDown } from '../kube/api-readiness.tsx'
import { useMemberHealth } from '../store/members/use-member-health.ts'

const SHOWN = 5
/** The answer depends on all namespaces and on the members, which this page does not watch. */
const AGAIN_MS = 10_000
/** On a large cluster the pause is this many times as long as the answer took. */
const REST_FACTOR = 10

interface MachineLossCardData {
  readonly needed: ConsoleCallItem<'kube.survival'>
  readonly knowsStore: boolean
}

const verdicts: LiveDataSource<MachineLossCardData> = async (publish, signal) => {
  for (;;) {
    const votes = await call('store.votes', null, signal).catch((error: unknown) => {
      if (failureOf(error).code !== 'forbidden') throw error
      return []
    })
    const began = performance.now()
    publish({
      needed: await call('kube.survival', { votes }, signal),
      knowsStore: votes.length > 0,
    })
    const waitMs = Math.max(AGAIN_MS, REST_FACTOR * (performance.now() - began))
    await new Promise((resolve) => setTimeout(resolve, waitMs))
  }
}

/** Which machine the cluster could lose now. Nothing unless the session can tell, and for now. */
export function SurvivalCard(): VNode | null {
  const verdict = useFollow(whileVisible(verdicts), [])
  const [shown, more] = useFirst(valueOf(verdict)?.needed ?? [], SHOWN)
  const members = valueOf(useMemberHealth()) ?? []
  if (verdict.state !== 'ready' || verdict.staleBy || isApiDown.value) return null
  const { needed, knowsStore } = verdict.value
  // The verdict may be older than a member's failure, and must not contradict "What is wrong".
  if (needed.length === 0 && members.some(({ tone }) => tone !== 'good')) return null
  return (
    <Card title="What the cluster would survive" actions={more}>
      {needed.length === 0 && (
        <p>The {knowsStore ? 'cluster' : 'workloads'} would survive the loss of any one machine.</p>
      )}
      {shown.map(({ name, reasons, isLasting }) => (
        <p key={name}>
          <strong>
            {isLasting
              ? `A lasting outage would follow the loss of ${name}:`
              : `A temporary outage would follow the loss of ${name}:`}
          </strong>{' '}
          {reasons.join('; ')}.
        </p>
      ))}
      {!knowsStore && (
        <p class="muted">
          Cannot tell whether the store would keep its quorum, because this session cannot read it.
        </p>
      )}
    </Card>
  )
}
