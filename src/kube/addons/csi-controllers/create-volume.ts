// The two steps of provisioning: choose a node and mark the claim, then call that node's driver.
import { createHash } from 'node:crypto'
import { isReady } from '../../api/objects/pods.ts'
import { PersistentVolume, PersistentVolumeClaim, type Node } from '../../api/generated/core.ts'
import { isDeleting } from '../../api/objects/resource.ts'
import { SELECTED_NODE } from '../../api/objects/volumes.ts'
import { isSimulated } from '../../api/objects/simulated.ts'
import { ApiRefusal } from '../../client/api-client.ts'
import { normal, warning, type KubeEventDraft } from '../../client/event-recorder.ts'
import type { KubeClient } from '../../client/kube-client.ts'
import { finalizerPatch, hasFinalizer } from '../../client/runner/finalizers.ts'
import { TransportError } from '../../client/transport.ts'
import { storageBytes } from '../../csi-protocol/capabilities.ts'
import { CsiError, csiErrorText, hasCsiCode, isFinal } from '../../csi-protocol/driver.ts'
import type { Volume } from '../../csi-protocol/generated/messages.ts'
import { secretData } from '../../csi-protocol/secrets.ts'
import { controllerRpcs, driverOn } from './agent-calls.ts'
import { dataSourceOf, type NewVolumeDataSource } from './data-source.ts'
import {
  CLONING,
  PROVISIONING,
  PROVISIONING_NODE,
  volumeNameFor,
  withoutProvisioning,
} from './marks.ts'
import {
  checkOrder,
  createRequest,
  persistentVolumeOf,
  secretFor,
  type ProvisioningRequest,
} from './new-volume.ts'
import { allowedNodes } from './topology.ts'

type ProvisioningEventReporter = (event: KubeEventDraft) => void

/** Whether a claim no longer wants the volume that may be in the making. */
export function isAbandoned(claim: PersistentVolumeClaim): boolean {
  return isDeleting(claim) || claim.spec.volumeName !== undefined
}

/** Chooses the node, and writes it into the claim. Later attempts choose other nodes. */
export async function begin(
  client: KubeClient,
  order: Omit<ProvisioningRequest, 'node'>,
  attempt: number,
): Promise<void> {
  const { view, claim, storageClass } = order
  const { metadata } = claim
  checkOrder(order)
  await secretData(client, secretFor(order, 'provisioner'))
  const source = await dataSourceOf(client, view, claim, storageClass.provisioner)
  const wanted = source?.node ?? metadata.annotations?.[SELECTED_NODE]
  const nodes = allowedNodes(view, storageClass).filter(
    (node) => wanted === undefined || node.metadata.name === wanted,
  )
  const node = spreadOver(nodes, metadata.uid, attempt)
  if (node === undefined) {
    if (wanted !== undefined && source?.node === undefined) await reschedule(client, claim)
    const which = wanted === undefined ? 'no node has' : `the node ${wanted} lacks`
    throw new Error(`${which} the driver ${storageClass.provisioner} in an allowed topology`)
  }
  const annotations = { [PROVISIONING_NODE]: node.metadata.name }
  const marks = { ...finalizerPatch(claim, 'add', PROVISIONING), annotations }
  await client.patch(PersistentVolumeClaim, metadata, { metadata: marks })
}

/**
 * Has the driver make the volume, and stores its PersistentVolume. An abandoned claim gets one too,
 * which is then released: only the repeated call can tell whether the driver has a volume.
 */
export async function complete(
  client: KubeClient,
  order: ProvisioningRequest,
  report: ProvisioningEventReporter,
): Promise<void> {
  const { claim, node } = order
  const name = volumeNameFor(claim)
  if ((await client.get(PersistentVolume, { name })) !== undefined) return
  const volume = await createVolume(client, order, report).catch(async (error: unknown) => {
    const isFull = hasCsiCode(error, 'ResourceExhausted')
    if (isAbandoned(claim) && isFinal(error)) {
      if (hasCsiCode(error, 'AlreadyExists')) report(mayBeLeft(claim, csiErrorText(error)))
      await client.patch(PersistentVolumeClaim, claim.metadata, withoutProvisioning(claim))
    } else if (isFull) await reschedule(client, claim)
    throw error
  })
  await client.create(PersistentVolume, persistentVolumeOf(order, volume))
  const note = isSimulated(node) ? ' (simulated: it stores no data)' : ''
  report(normal('ProvisioningSucceeded', `Successfully provisioned volume ${name}${note}`))
}

/** The warning for a claim that is let go although its driver could not be asked. */
export function mayBeLeft(claim: PersistentVolumeClaim, why: string): KubeEventDraft {
  const message = `The driver may have an unused volume named ${volumeNameFor(claim)}: ${why}`
  return warning('ProvisioningAbandoned', message)
}

async function createVolume(
  client: KubeClient,
  order: ProvisioningRequest,
  report: ProvisioningEventReporter,
): Promise<Volume> {
  const { view, claim, storageClass, node } = order
  const { provisioner: driver } = storageClass
  const csi = driverOn(client, driver, node)
  const rpcs = await controllerRpcs(csi)
  const [source, secrets] = await Promise.all([
    dataSourceOf(client, view, claim, driver).catch(unlessAbandoned(claim)),
    secretData(client, secretFor(order, 'provisioner')).catch(unlessAbandoned(claim)),
  ])
  if (source !== undefined && !rpcs.has(source.needs)) {
    throw new CsiError('Unimplemented', `the driver lacks the capability ${source.needs}`)
  }
  await protect(client, source)
  const key = `${claim.metadata.namespace}/${claim.metadata.name}`
  report(normal('Provisioning', `External provisioner is provisioning volume for claim "${key}"`))
  const request = { ...createRequest(order, rpcs), secrets, volumeContentSource: source?.content }
  const { volume = {} } = await csi.call('CreateVolume', request)
  const flaw = flawOf(volume, claim, source)
  if (flaw === undefined) return volume
  if (volume.volumeId) await csi.call('DeleteVolume', { volumeId: volume.volumeId, secrets })
  throw new CsiError('Internal', flaw)
}

function flawOf(
  volume: Volume,
  claim: PersistentVolumeClaim,
  source: NewVolumeDataSource | undefined,
): string | undefined {
  if (!volume.volumeId) return 'the driver returned no volume id'
  if (source && !volume.contentSource) return 'the driver ignored the data source'
  const isSmall = (volume.capacityBytes || Infinity) < storageBytes(claim.spec.resources.requests)
  return isSmall ? 'the driver made a smaller volume than requested' : undefined
}

/** A deleted namespace takes a claim's source and Secret with it, and must not hang for that. */
function unlessAbandoned(claim: PersistentVolumeClaim): (error: unknown) => undefined {
  return (error) => {
    const isFromApi = error instanceof ApiRefusal || error instanceof TransportError
    if (!isAbandoned(claim) || isFromApi) throw error
    return undefined
  }
}

async function protect(client: KubeClient, source: NewVolumeDataSource | undefined): Promise<void> {
  if (source?.claim === undefined || hasFinalizer(source.claim, CLONING)) return
  const metadata = finalizerPatch(source.claim, 'add', CLONING)
  await client.patch(PersistentVolumeClaim, source.claim.metadata, { metadata })
}

/** Lets the scheduler, or the next attempt, choose another node. */
async function reschedule(client: KubeClient, claim: PersistentVolumeClaim): Promise<void> {
  const changes = withoutProvisioning(claim, { [SELECTED_NODE]: null })
  await client.patch(PersistentVolumeClaim, claim.metadata, changes)
}

/** One of the nodes that are as good as the first. */
function spreadOver(nodes: readonly Node[], uid: string, attempt: number): Node | undefined {
  const [first] = nodes
  if (first === undefined) return undefined
  const best = nodes.filter(
    (node) => isReady(node) === isReady(first) && isSimulated(node) === isSimulated(first),
  )
  return best[(createHash('sha256').update(uid).digest().readUInt32BE() + attempt) % best.length]
}
