// What a user decides about a failover: which copy goes on, and that its lost writes are known.
import { sleep, UsageError } from '../../base/index.ts'
import { Node, PersistentVolume, PersistentVolumeClaim } from '../../kube/api/generated/core.ts'
import { conditionOf } from '../../kube/api/objects/conditions.ts'
import {
  CLAIM_CONDITIONS,
  nodeOfVolume,
  VOLUME_MARKS,
} from '../../kube/api/objects/local-volumes.ts'
import { isReady } from '../../kube/api/objects/pods.ts'
import { keyOf, type ObjectName } from '../../kube/api/objects/resource.ts'
import { OUT_OF_SERVICE } from '../../kube/api/objects/taints.ts'
import { savedOf } from '../../kube/api/objects/volume-backup.ts'
import { phaseOf } from '../../kube/api/objects/volume-phase.ts'
import {
  candidatesOf,
  isSettled,
  VolumePlacement,
} from '../../kube/api/objects/volume-placement.ts'
import type { VolumeDataHolder } from '../../kube/api/objects/volume-placement.ts'
import { compareVersions, newestOf } from '../../kube/api/objects/volume-version.ts'
import { timeText } from '../../kube/api/times.ts'
import type { KubeClient } from '../../kube/client/kube-client.ts'
import { isFenced } from '../../kube/client/node-liveness.ts'
import { realClock } from '../../os/index.ts'

const LOOK_MS = 300
const PATIENCE_MS = 120_000

/** A promotion that is checked, and has changed nothing yet. */
export interface PreparedVolumePromotion {
  readonly claim: string
  readonly from: string
  readonly to: string
  /** What the user must agree to. */
  readonly losses: readonly string[]
  /** Resolves when the copy's node has opened the files. */
  run(): Promise<void>
}

interface VolumeWithPlacement {
  readonly volume: PersistentVolume
  readonly placement: VolumePlacement
}

/** Rejects unless the claim's primary is lost, and a ready node has a copy. */
export async function planPromotion(
  client: KubeClient,
  at: ObjectName,
  wanted: string | undefined,
): Promise<PreparedVolumePromotion> {
  const claim = keyOf(at)
  const { volume, placement } = await placedOf(client, at)
  const { items } = await client.list(Node)
  const nodeOf = (name: string) => items.find(({ metadata }) => metadata.name === name)
  const from = placement.spec.holder
  assertLost(placement, nodeOf(from))
  const copies = candidatesOf(placement).filter(({ node }) => node !== from && nodeOf(node))
  const ready = copies.filter(({ node }) => isReady(nodeOf(node) as Node))
  const chosen = wanted ? ready.find(({ node }) => node === wanted) : newestOf(ready)[0]
  if (chosen === undefined) {
    const cause = wanted ? `${wanted} is not a ready node with a copy` : 'no ready node has a copy'
    throw new Error(`${cause} of ${claim}; keelson volume points ${claim} lists what is left`)
  }
  const saved = savedOf(volume)
  const isPassedOver = ({ version }: Pick<VolumeDataHolder, 'version'>): boolean =>
    ['newer', 'unordered'].includes(compareVersions(version, chosen.version))
  const losses = [
    `${claim} continues with ${copyText(chosen)}, without the later writes of ${from}`,
    ...(saved && isPassedOver(saved)
      ? [`the backup from ${timeText(saved.time)} will not be used`]
      : []),
    ...copies
      .filter((one) => one !== chosen && isPassedOver(one))
      .map((one) => `${copyText(one)} will not be used`),
    ...(nodeOf(from)
      ? []
      : [
          `${from} has no Node object, so make sure that the machine is off: ` +
            'its pods may still write',
        ]),
  ]
  const run = async (): Promise<void> => {
    const now = await planPromotion(client, at, chosen.node)
    if (now.from !== from || now.losses.join() !== losses.join()) {
      const advice = 'run the command again to see the present plan'
      throw new Error(
        `nothing was changed: the copies of ${claim} have changed since the plan was made; ${advice}`,
      )
    }
    await promote(client, volume, chosen.node)
  }
  return { claim, from, to: chosen.node, losses, run }
}

/** Resolves with the text of the notice that it has removed; with undefined if there was none. */
export async function dismissLosses(
  client: KubeClient,
  at: ObjectName,
): Promise<string | undefined> {
  const { volume, placement } = await placedOf(client, at)
  const last = placement.spec.losses?.at(-1)
  const notice = async (): Promise<string | undefined> => {
    const claim = await client.get(PersistentVolumeClaim, at)
    return conditionOf(claim?.status.conditions, CLAIM_CONDITIONS.loss)?.message
  }
  const text = await notice()
  if (last === undefined) return undefined
  await mark(client, volume, VOLUME_MARKS.dismiss, last.epoch)
  await until(
    async () => (await notice()) === undefined,
    'the notice about lost data has not been removed from the claim yet',
  )
  return text
}

async function placedOf(client: KubeClient, at: ObjectName): Promise<VolumeWithPlacement> {
  const claim = await client.get(PersistentVolumeClaim, at)
  if (claim === undefined) throw new UsageError(`there is no claim ${keyOf(at)}`)
  const name = claim.spec.volumeName
  const volume = name ? await client.get(PersistentVolume, { name }) : undefined
  const placement =
    volume && nodeOfVolume(volume) && (await client.get(VolumePlacement, volume.metadata))
  if (!volume || !placement) throw new Error(`the claim ${keyOf(at)} has no local volume`)
  return { volume, placement }
}

/** A copy may take over only when no pod can write the primary's files. */
function assertLost(placement: VolumePlacement, primary: Node | undefined): void {
  const phase = phaseOf(placement).name
  if (primary === undefined || isFenced(primary) || phase === 'fenced' || phase === 'missing')
    return
  const { name } = primary.metadata
  if (isReady(primary))
    throw new Error(`${name} is ready and has the newest files; use keelson volume move`)
  const taint = `kubectl taint node ${name} ${OUT_OF_SERVICE}:NoExecute`
  throw new Error(`pods on ${name} may still write; switch it off, and then run ${taint}`)
}

async function promote(client: KubeClient, volume: PersistentVolume, node: string): Promise<void> {
  await mark(client, volume, VOLUME_MARKS.promote, node)
  await until(async () => {
    const placement = await client.get(VolumePlacement, volume.metadata)
    return placement?.spec.holder === node && isSettled(placement)
  }, `${node} has not opened the files; keelson volume list says why`)
}

async function mark(
  client: KubeClient,
  { metadata }: PersistentVolume,
  key: string,
  value: string,
): Promise<void> {
  await client.patch(PersistentVolume, metadata, { metadata: { annotations: { [key]: value } } })
}

async function until(isDone: () => Promise<boolean>, otherwise: string): Promise<void> {
  for (
    const end = realClock.now() + PATIENCE_MS;
    !(await isDone());
    await sleep(realClock, LOOK_MS)
  ) {
    if (realClock.now() > end) throw new Error(otherwise)
  }
}

function copyText({ node, time }: VolumeDataHolder): string {
  return `the copy on ${node}, ${time === undefined ? 'whose time is not known' : `from ${timeText(time)}`}`
}
