import type { VNode } from 'preact'
import { useRef } from 'preact/hooks'
import { Pod } from '../../../../kube/api/generated/core.ts'
import { useRollout } from '../../cluster/lists.ts'
import type { ConsoleWorkload } from '../../cluster/model/kinds.ts'
import { follow, useFollow, type LiveDataSource } from '../../connection/follow.ts'
import { LOADING, valueOf } from '../../connection/loadable.ts'
import { plural } from '../../kit/format.ts'
import { Await, Empty } from '../../kit/states.tsx'
import { pathOf } from '../../kube/api.ts'
import { moment } from '../../kube/scope.ts'
import { route, setParams } from '../../shell/router.ts'
import { isCut, LOG_LIMITS, type PodLogLine } from './pod-log-buffer.ts'
import { LogCard } from './log-card.tsx'
import { logSource } from './log-source.ts'
import { mergeLogs, streamsOf, type ConsoleLogContainer } from './merged-log.ts'

/** Each is a request that stays open. Together they keep as much as the log of one pod. */
const STREAMS_MAX = 20
/** The pods of a rollout start in bursts, and lines come from many of them at once. */
const SETTLE_MS = 300

interface MergedWorkloadLog {
  readonly lines: readonly PodLogLine[]
  readonly isCut: boolean
  readonly failures: readonly string[]
}

/** The logs of a workload's pods as one, in the order of time. */
export function WorkloadLogs({ workload }: { readonly workload: ConsoleWorkload }): VNode {
  const { pods, rollout } = useRollout(workload)
  if (moment.value !== undefined)
    return <Empty title="Logs are not available in a view of the past" icon="clock" />
  const all = streamsOf(rollout.revisions.flatMap((revision) => revision.pods))
  const none =
    rollout.unread.length === 0 ? (
      <Empty title="No started container was found" icon="pod" />
    ) : (
      <Empty title="Cannot tell which pods it has" icon="lock">
        Its {rollout.unread.join(' and ')} could not be read.
      </Empty>
    )
  return (
    <Await data={pods}>
      {() => (all.length > 0 ? <Logs namespace={workload.metadata.namespace} all={all} /> : none)}
    </Await>
  )
}

function Logs({
  namespace,
  all,
}: {
  namespace: string
  all: readonly ConsoleLogContainer[]
}): VNode {
  const names = [...new Set(all.map(({ container }) => container))]
  const chosen = names.find((name) => name === route.value.params['container']) ?? ''
  const wanted = all.filter(({ container }) => chosen === '' || container === chosen)
  const streams = wanted.slice(0, STREAMS_MAX)
  const merged = useFollow(mergedSource(namespace, streams), [JSON.stringify(streams)])
  // The lines stay on the screen while those of another set of pods load.
  const shown = useRef<MergedWorkloadLog | undefined>(undefined)
  shown.current = valueOf(merged) ?? shown.current
  const { lines, failures = [] } = shown.current ?? {}
  return (
    <>
      {wanted.length > streams.length && (
        <p class="banner muted">
          Only the newest {STREAMS_MAX} of {wanted.length} containers are shown.
        </p>
      )}
      {failures.length > 0 && (
        <p class="banner warn">
          {plural(failures.length, 'log')} cannot be read. {failures[0]}
        </p>
      )}
      <LogCard
        id={chosen}
        log={lines ? { state: 'ready', value: lines } : LOADING}
        isCut={shown.current?.isCut === true}
      >
        <select
          aria-label="Container"
          value={chosen}
          onChange={({ currentTarget }) => setParams({ container: currentTarget.value })}
        >
          {['', ...names].map((name) => (
            <option key={name} value={name}>
              {name || 'All containers'}
            </option>
          ))}
        </select>
      </LogCard>
    </>
  )
}

/** Each log fails and is retried on its own, so that one dead node does not hide the others. */
function mergedSource(
  namespace: string,
  streams: readonly ConsoleLogContainer[],
): LiveDataSource<MergedWorkloadLog> {
  const tailLines = Math.floor(LOG_LIMITS.lines / streams.length)
  const limits = {
    ...LOG_LIMITS,
    lines: tailLines,
    characters: LOG_LIMITS.characters / streams.length,
  }
  return async (publish, signal) => {
    await new Promise((resolve) => setTimeout(resolve, SETTLE_MS))
    const followed = streams.map(({ pod, container, label }) => {
      const query = { container, follow: true, timestamps: true, tailLines }
      const path = pathOf(Pod, { namespace, name: pod, subresource: 'log' }, query)
      return { label, data: follow(logSource(path, limits), signal) }
    })
    let redraw: ReturnType<typeof setTimeout> | undefined
    const show = (): void => {
      redraw = undefined
      if (followed.every(({ data }) => data.value.state === 'loading')) return
      const logs = followed.map(({ label, data }) => ({ label, lines: valueOf(data.value) ?? [] }))
      const failures = followed.flatMap(({ label, data: { value: log } }) => {
        if (log.state === 'loading') return `${label}: no answer yet`
        const failure = log.state === 'failed' ? log.failure : log.staleBy
        return failure ? `${label}: ${failure.message}` : []
      })
      publish({
        lines: mergeLogs(logs),
        isCut: logs.some(({ lines }) => isCut(lines, tailLines)),
        failures,
      })
    }
    for (const { data } of followed) data.subscribe(() => (redraw ??= setTimeout(show, SETTLE_MS)))
  }
}
