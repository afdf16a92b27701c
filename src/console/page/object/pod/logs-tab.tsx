import type { VNode } from 'preact'
import { useState } from 'preact/hooks'
import { Pod } from '../../../../kube/api/generated/core.ts'
import { useFollow } from '../../connection/follow.ts'
import { valueOf } from '../../connection/loadable.ts'
import { pathOf } from '../../kube/api.ts'
import { chosenContainer, ContainerPicker, containerStatus, IfReachable } from './containers.tsx'
import { isCut, LOG_LIMITS } from './pod-log-buffer.ts'
import { Check, LogCard } from './log-card.tsx'
import { logSource } from './log-source.ts'

/** The log of one of a pod's containers. */
export function LogsTab({ pod }: { readonly pod: Pod }): VNode {
  const container = chosenContainer(pod)
  return (
    <IfReachable pod={pod}>
      <Log pod={pod} container={container} />
    </IfReachable>
  )
}

function Log({ pod, container }: { pod: Pod; container: string }): VNode {
  const [isPrevious, setPrevious] = useState(false)
  const query = {
    container,
    follow: !isPrevious,
    previous: isPrevious,
    tailLines: LOG_LIMITS.lines,
  }
  const path = pathOf(Pod, { ...pod.metadata, subresource: 'log' }, query)
  // A container that starts, or starts again, has a new log.
  const status = containerStatus(pod, container)
  const log = useFollow(logSource(path), [path, status?.containerID, !status?.state?.waiting])
  return (
    <LogCard id={path} log={log} isCut={isCut(valueOf(log) ?? [], LOG_LIMITS.lines)}>
      <Check label="Previous run" isOn={isPrevious} onToggle={() => setPrevious(!isPrevious)} />
      <ContainerPicker pod={pod} />
    </LogCard>
  )
}
