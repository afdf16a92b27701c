import { moveTargetOf } from '../../../addons/local-volumes/control/situation.ts'
import { candidatesFor, moveObstacle } from '../../../addons/local-volumes/control/users.ts'
import { podsOf, usersOf, volumesOf } from '../../../addons/local-volumes/control/users.ts'
import { Node, PersistentVolume, PersistentVolumeClaim } from '../../../api/generated/core.ts'
import { Pod } from '../../../api/generated/core.ts'
import { StorageClass } from '../../../api/generated/storage.ts'
import { affinityTo, ANY_NODE, nodeOfVolume } from '../../../api/objects/local-volumes.ts'
import { VOLUME_MARKS } from '../../../api/objects/local-volumes.ts'
import { isDeleting, keysOf } from '../../../api/objects/resource.ts'
import { evictPod } from '../../../client/drain.ts'
import { defineController, watch, type Controller } from '../../../client/runner/controller.ts'
import { patch, remove, task } from '../../../client/runner/writes.ts'
import type { PlanSandboxScenario } from './stand-ins.ts'

/** Moves and fails over local volumes by the real rules, as if a copy took no time. */
export function volumeMoves({ lost }: PlanSandboxScenario): Controller {
  return defineController({
    name: 'simulated-volume-moves',
    for: PersistentVolume,
    watches: [
      watch(Pod, (now, _, view) => (now ? keysOf(volumesOf(view, now)) : [])),
      watch(Node, (_now, _before, view) =>
        keysOf(view.list(PersistentVolume).filter(nodeOfVolume)),
      ),
      watch(PersistentVolumeClaim),
      watch(StorageClass),
    ],
    plan(volume, view) {
      const from = nodeOfVolume(volume)
      if (from === undefined) return {}
      const users = usersOf(view, volume)
      const copy = volume.metadata.annotations?.[VOLUME_MARKS.copy]
      const target = lost.has(from) ? copy : moveTargetOf(users, volume)
      const ahead = users.group.map(nodeOfVolume)
      const choices =
        target === ANY_NODE ? [...ahead, copy, ...candidatesFor(users, from)] : [target]
      const to = choices.find(
        (one) => one && one !== from && !lost.has(one) && !moveObstacle(users, one),
      )
      if (to === undefined) return {}
      const annotations = { [VOLUME_MARKS.moveTo]: null, [VOLUME_MARKS.copy]: null }
      const changes = { metadata: { annotations }, spec: { nodeAffinity: affinityTo(to) } }
      const move = patch(PersistentVolume, volume, changes)
      const pods = podsOf(view, volume).filter(({ spec }) => spec.nodeName === from)
      if (lost.has(from)) {
        return { writes: [move, pods.map((pod) => remove(Pod, pod, { gracePeriodSeconds: 0 }))] }
      }
      const evictions = pods
        .filter((pod) => !isDeleting(pod))
        .map((pod) => task(`evict ${pod.metadata.name}`, (client) => evictPod(client, pod)))
      return { writes: [...evictions, move] }
    },
  })
}
