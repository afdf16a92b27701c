import { PersistentVolume, PersistentVolumeClaim, type Pod } from '../../../api/generated/core.ts'
import { StorageClass } from '../../../api/generated/storage.ts'
import { isDeleting, keyOf } from '../../../api/objects/resource.ts'
import { selectorMatches } from '../../../api/objects/selectors.ts'
import {
  claimNameOf,
  classNameOf,
  defaultClassName,
  mismatchOf,
  refersTo,
  SELECTED_NODE,
  volumesFor,
} from '../../../api/objects/volumes.ts'
import { missing } from '../any-kind/references.ts'
import { kubectl, noting, on, patch, type SuggestedShellCommand } from '../commands.ts'
import { eventsOf, type DiagnosisClusterView } from '../evidence.ts'
import {
  findingOf,
  IN_PROGRESS,
  nameOf,
  someOf,
  suspect,
  via,
  worstOf,
  type TracedFinding,
} from '../finding.ts'
import { changeClaim } from '../fixes/claims.ts'
import { fixOf } from '../fixes/kinds.ts'
import { localPathFix } from '../shape/k3s.ts'
import { holdFinding } from './local-volume.ts'

const NO_PROVISIONER = 'kubernetes.io/no-provisioner'
/** A provisioner that runs has reported on a new claim by then. */
const PROVISIONER_PATIENCE_MS = 10_000

/** What keeps one of a pod's claims from being used. */
export function claimsFinding(pod: Pod, evidence: DiagnosisClusterView): TracedFinding | undefined {
  const { namespace } = pod.metadata
  return worstOf(pod.spec.volumes ?? [], (volume) => {
    const name = claimNameOf(pod, volume)
    if (name === undefined) return undefined
    const claim = evidence.get(PersistentVolumeClaim, { namespace, name })
    if (claim !== undefined && !isDeleting(claim)) return claimFinding(claim, evidence)
    if (!claim && !volume.ephemeral)
      return missing(PersistentVolumeClaim, { namespace, name }, evidence)
    const state = claim ? 'is being deleted' : 'has not been created yet'
    return findingOf(
      volume.ephemeral ? IN_PROGRESS : 'ClaimMissing',
      `The PersistentVolumeClaim ${name} ${state}.`,
      {
        subject: { kind: PersistentVolumeClaim.kind, name },
        look: kubectl(namespace, 'get', 'pvc'),
        suspects: [suspect(PersistentVolumeClaim, { namespace, name })],
      },
    )
  })
}

/** Why a claim has no volume to use. Undefined if it gets one when its pod has a node. */
export function claimFinding(
  claim: PersistentVolumeClaim,
  evidence: DiagnosisClusterView,
): TracedFinding | undefined {
  const { phase } = claim.status
  if (phase === 'Bound') return holdFinding(claim)
  const { volumeName } = claim.spec
  const finding = volumeName ? namedVolume(claim, volumeName, evidence) : anyVolume(claim, evidence)
  return via(
    `${nameOf(claim)} is ${phase}`,
    finding,
    suspect(PersistentVolumeClaim, claim.metadata),
  )
}

function namedVolume(
  claim: PersistentVolumeClaim,
  name: string,
  evidence: DiagnosisClusterView,
): TracedFinding {
  const volume = evidence.get(PersistentVolume, { name })
  if (volume !== undefined) return unfit(claim, volume, evidence) ?? binding(claim)
  return findingOf('VolumeMissing', `The claim's PersistentVolume ${name} does not exist.`, {
    subject: { kind: PersistentVolume.kind, name },
    look: kubectl(undefined, 'get', 'pv'),
    suspects: [suspect(PersistentVolume, { name })],
  })
}

function anyVolume(
  claim: PersistentVolumeClaim,
  evidence: DiagnosisClusterView,
): TracedFinding | undefined {
  const name = classNameOf(claim) ?? ''
  const classes = evidence.list(StorageClass)
  const storageClass = classes.find(({ metadata }) => metadata.name === name)
  const isDelayed =
    storageClass?.volumeBindingMode === 'WaitForFirstConsumer' &&
    claim.metadata.annotations?.[SELECTED_NODE] === undefined
  if (storageClass !== undefined && storageClass.provisioner !== NO_PROVISIONER) {
    return isDelayed ? undefined : provisioning(claim, storageClass, evidence)
  }
  const volumes = evidence.list(PersistentVolume)
  if (volumesFor(claim, volumes).length > 0) return isDelayed ? undefined : binding(claim)
  const ofClass = volumes.filter((volume) => (classNameOf(volume) ?? '') === name)
  const spare = ofClass.filter(({ status }) => status.phase !== 'Bound')
  const near = worstOf(spare, (volume) => unfit(claim, volume, evidence))
  if (near !== undefined) return near
  const ofOtherClass = volumes.find((volume) => {
    const spec = { ...claim.spec, storageClassName: classNameOf(volume) ?? '' }
    return volumesFor({ ...claim, spec }, [volume]).length > 0
  })
  if (ofOtherClass && (storageClass || !name || !classNameOf(ofOtherClass)))
    return unfit(claim, ofOtherClass, evidence)
  if (storageClass !== undefined || ofClass.length > 0) {
    return findingOf(
      'NoVolumeAvailable',
      `No free PersistentVolume of the class "${name}" matches the claim, and no provisioner creates volumes of that class.`,
      { look: kubectl(undefined, 'get', 'pv') },
    )
  }
  const names = classes.map(({ metadata }) => metadata.name)
  return findingOf(
    'StorageClassMissing',
    name
      ? `The StorageClass ${name} does not exist.`
      : 'The claim has no StorageClass, and no PersistentVolume without one is available.',
    {
      subject: { kind: 'StorageClass', name: name ?? '' },
      chain: [`the cluster's StorageClasses are: ${someOf(names) || 'none'}`],
      fix: fixOf('useDefaultStorageClass', useDefaultClass(claim, evidence)),
      ...localPathFix(name, classes),
      suspects: name ? [suspect(StorageClass, { name })] : [],
    },
  )
}

function useDefaultClass(
  claim: PersistentVolumeClaim,
  evidence: DiagnosisClusterView,
): SuggestedShellCommand | undefined {
  const classes = evidence.list(StorageClass)
  const storageClassName = defaultClassName(classes)
  if (storageClassName === undefined || storageClassName === classNameOf(claim)) return undefined
  return noting(
    changeClaim(claim, { storageClassName }, evidence),
    `The claim then gets a new, empty volume of the class ${storageClassName}.`,
  )
}

/** Makes a claim ask for exactly what a free volume offers. */
function matching(
  claim: PersistentVolumeClaim,
  volume: PersistentVolume,
  evidence: DiagnosisClusterView,
): SuggestedShellCommand | undefined {
  const { accessModes, capacity, volumeMode, claimRef } = volume.spec
  if (claimRef || isDeleting(volume) || volumeMode !== claim.spec.volumeMode) return undefined
  const fields = {
    storageClassName: classNameOf(volume) ?? '',
    accessModes,
    resources: { requests: capacity },
    ...(claim.spec.selector && { selector: {} }),
  }
  return noting(
    changeClaim(claim, fields, evidence),
    `The claim then matches the PersistentVolume ${volume.metadata.name}, and its pods can use any files on that volume.`,
  )
}

function unfit(
  claim: PersistentVolumeClaim,
  volume: PersistentVolume,
  evidence: DiagnosisClusterView,
): TracedFinding | undefined {
  const { name } = volume.metadata
  const { claimRef, capacity, accessModes = [] } = volume.spec
  const isSelected =
    claim.spec.volumeName || selectorMatches(claim.spec.selector ?? {}, volume.metadata.labels)
  const mismatch =
    mismatchOf(volume, claim) ??
    (isSelected ? undefined : "its labels do not match the claim's selector")
  if (mismatch !== undefined) {
    const { resources, accessModes: modes = [] } = claim.spec
    const wanted = `${resources.requests?.['storage']} ${modes.join()}`
    return findingOf(
      'VolumeMismatch',
      `The PersistentVolume ${name} does not fit the claim: ${mismatch}.`,
      {
        chain: [
          `the claim asks for ${wanted} of the class "${classNameOf(claim) ?? ''}"`,
          `the volume has ${capacity?.['storage']} ${accessModes.join()} of the class "${classNameOf(volume) ?? ''}"`,
        ],
        fix: fixOf('matchVolume', matching(claim, volume, evidence)),
        look: on(volume, 'describe'),
      },
    )
  }
  if (claimRef === undefined || refersTo(volume, claim)) return undefined
  const other = `${claimRef.namespace}/${claimRef.name}`
  if (volume.status.phase !== 'Released') {
    return findingOf('VolumeTaken', `The PersistentVolume ${name} belongs to ${other}.`)
  }
  const code = 'VolumeReleased'
  const message = `The PersistentVolume ${name} is Released: it keeps the data of the deleted claim ${other}.`
  // Only the claim's successor may be given that data.
  if (other !== keyOf(claim.metadata))
    return findingOf(code, message, { look: on(volume, 'describe') })
  const { namespace } = claim.metadata
  const reserved = { namespace, name: claim.metadata.name, uid: null, resourceVersion: null }
  return findingOf(code, message, {
    fix: fixOf('rebindVolume', patch(volume, { spec: { claimRef: reserved } })),
  })
}

function provisioning(
  claim: PersistentVolumeClaim,
  { provisioner }: StorageClass,
  evidence: DiagnosisClusterView,
): TracedFinding {
  const events = eventsOf(evidence, claim)
  const failure = events.find(({ type }) => type === 'Warning')
  const look = on(claim, 'describe')
  if (failure !== undefined) {
    const message = `The provisioner ${provisioner} fails: ${failure.message}`
    return findingOf('ProvisioningFails', message, { look })
  }
  const age = evidence.now - Date.parse(claim.metadata.creationTimestamp)
  if (age < PROVISIONER_PATIENCE_MS || events.some(({ reason }) => reason === 'Provisioning')) {
    return findingOf(IN_PROGRESS, `The claim waits for the provisioner ${provisioner}.`, { look })
  }
  return findingOf(
    'ProvisionerAbsent',
    `The provisioner ${provisioner} has not reported on the claim, and may not be running.`,
    { look: kubectl(undefined, 'get', 'csidrivers') },
  )
}

function binding({ metadata }: PersistentVolumeClaim): TracedFinding {
  return findingOf(IN_PROGRESS, `The claim ${metadata.name} is about to be bound.`)
}
