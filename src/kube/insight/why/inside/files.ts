// Connects an error about a file or a permission with the pod's mounts and security context.
import { basename } from 'node:path/posix'
import { Pod } from '../../../api/generated/core.ts'
import { isReady } from '../../../api/objects/pods.ts'
import { findingOf, nameOf, someOf, worstOf, type TracedFinding } from '../finding.ts'
import {
  filesOf,
  hiddenFile,
  mountIn,
  pathsIn,
  projectionOf,
  volumeText,
  wrongFileType,
  type ContainerPathWithMount,
} from '../objects/mounts.ts'
import type { ContainerFailureEvidence } from './clue.ts'
import { capturesOf } from './log-rules.ts'

const OF_IMAGES = /\.([cm]?js|py|rb|php|jar|dll|sh|conf|ini|json|ya?ml|xml|html)$/

export function readOnly(line: string, clue: ContainerFailureEvidence): TracedFinding | undefined {
  const { name, securityContext } = clue.container
  const { mount, volume } = mountIn(line, clue) ?? {}
  const code = 'ReadOnly'
  if (mount && volume && (mount.readOnly || projectionOf(volume))) {
    const message = `The container ${name} writes to ${mount.mountPath}, where ${volumeText(volume)} is mounted read-only.`
    return findingOf(code, message)
  }
  const message = `The container ${name} has readOnlyRootFilesystem, and writes to a path that has no volume.`
  return securityContext?.readOnlyRootFilesystem ? findingOf(code, message) : undefined
}

export function denied(line: string, clue: ContainerFailureEvidence): TracedFinding | undefined {
  const { pod, container } = clue
  // A working server uses the same words when it refuses one of its users.
  if (pathsIn(line).length === 0) return undefined
  const {
    runAsUser,
    fsGroup,
    capabilities: { drop = [] } = {},
  } = { ...pod.spec.securityContext, ...container.securityContext }
  const user = runAsUser === undefined ? "its image's user" : `the user ${runAsUser}`
  const finding = (fact: string): TracedFinding =>
    findingOf('PermissionDenied', `The container ${container.name} runs as ${user} and ${fact}.`)
  const { mount, volume } = mountIn(line, clue) ?? {}
  if (mount && volume) {
    const field = projectionOf(volume)
    const mode = field && `with the mode 0${(volume[field]?.defaultMode ?? 0o644).toString(8)}`
    const group = fsGroup === undefined ? 'without an fsGroup' : `with the fsGroup ${fsGroup}`
    return finding(`has ${volumeText(volume)} at ${mount.mountPath}, ${mode ?? group}`)
  }
  return finding(
    drop.length > 0
      ? `drops the capabilities ${someOf(drop)}`
      : 'lacks the permission for a path of its image',
  )
}

/** A relative path in an error is most likely in the container's data directory. */
function onlyClaim(clue: ContainerFailureEvidence): ContainerPathWithMount | undefined {
  const [only, other] = (clue.container.volumeMounts ?? [])
    .map(({ mountPath }) => mountIn(mountPath, clue))
    .filter((one) => one?.volume.persistentVolumeClaim)
  return other ? undefined : only
}

export function tooOpen(line: string, clue: ContainerFailureEvidence): TracedFinding | undefined {
  const { volume } = mountIn(line, clue) ?? {}
  if (volume === undefined || !projectionOf(volume)) return undefined
  return findingOf(
    'PermissionDenied',
    `The program refuses a file of ${volumeText(volume)}, because other users can read it.`,
  )
}

export function openedByFsGroup(
  line: string,
  clue: ContainerFailureEvidence,
): TracedFinding | undefined {
  const { fsGroup } = clue.pod.spec.securityContext ?? {}
  const { volume } = mountIn(line, clue) ?? {}
  if (fsGroup === undefined || !volume?.persistentVolumeClaim) return undefined
  return findingOf(
    'PermissionDenied',
    `The pod's fsGroup ${fsGroup} makes the files of ${volumeText(volume)} group-writable when a pod starts, and the program refuses such a data directory.`,
    {
      remedy: `Run chmod 0700 on the data directory before the program starts, for example in an init container.`,
    },
  )
}

export function notEmpty(line: string, clue: ContainerFailureEvidence): TracedFinding | undefined {
  const { mount, volume } = mountIn(line, clue) ?? onlyClaim(clue) ?? {}
  if (!mount || !volume || mount.subPath || projectionOf(volume)) return undefined
  return findingOf(
    'DataDirectoryNotEmpty',
    `The data directory ${mount.mountPath} is the root of ${volumeText(volume)}, which already has files, such as lost+found.`,
  )
}

export function absentFile(
  line: string,
  clue: ContainerFailureEvidence,
): TracedFinding | undefined {
  const { evidence } = clue
  const mounted = mountIn(line, clue)
  if (line.includes('/kubernetes.io/serviceaccount') && mounted === undefined) {
    return findingOf(
      'TokenNotMounted',
      'The pod has no ServiceAccount token, because automountServiceAccountToken is false.',
    )
  }
  if (mounted === undefined)
    return mountedElsewhere(line, clue) ?? mountedInOtherPod(line, clue) ?? notInImage(line, clue)
  const { path, volume } = mounted
  if (volume.persistentVolumeClaim && !OF_IMAGES.test(path)) return undefined
  return (
    (projectionOf(volume) ? undefined : mountedElsewhere(line, clue)) ??
    hiddenFile(clue, mounted, evidence)
  )
}

export function directoryForFile(
  line: string,
  clue: ContainerFailureEvidence,
): TracedFinding | undefined {
  const mounted = mountIn(line, clue)
  return mounted && mounted.path === mounted.mount.mountPath
    ? wrongFileType(clue, mounted, clue.evidence)
    : undefined
}

function mountedElsewhere(line: string, clue: ContainerFailureEvidence): TracedFinding | undefined {
  const { pod, container, evidence } = clue
  const mountPath = pathsIn(line).at(-1) ?? ''
  const subPath = basename(mountPath)
  return worstOf(mountPath ? (pod.spec.volumes ?? []) : [], (volume) => {
    if (!filesOf(clue, volume, evidence).includes(subPath)) return undefined
    const { name } = volume
    const mount = container.volumeMounts?.find((one) => one.name === name)
    return findingOf(
      'FileNotMounted',
      `The container ${container.name} reads ${mountPath}, but ${volumeText(volume)}, which has that file, is ${mount ? `mounted at ${mount.mountPath}` : 'not mounted'}.`,
    )
  })
}

/** A Job or a worker often runs the image of a server, and needs the same configuration files. */
function mountedInOtherPod(
  line: string,
  clue: ContainerFailureEvidence,
): TracedFinding | undefined {
  const { container, evidence } = clue
  return worstOf(evidence.list(Pod, clue.pod.metadata.namespace).filter(isReady), (pod) => {
    const twin = pod.spec.containers.find(({ image }) => image === container.image)
    const mounted = twin && mountIn(line, { pod, container: twin })
    if (mounted === undefined) return undefined
    const { path, mount, volume } = mounted
    if (!filesOf(clue, volume, evidence).includes(mount.subPath ?? basename(path))) return undefined
    return findingOf(
      'FileNotMounted',
      `The container ${container.name} has no volume for ${path}. With the same image, ${nameOf(pod)} mounts ${volumeText(volume)} there.`,
    )
  })
}

function notInImage(
  line: string,
  { pod, container, lines }: ContainerFailureEvidence,
): TracedFinding | undefined {
  const [{ path = '' } = {}] = capturesOf(line, 'fileMissing')
  if (isReady(pod) || line !== lines[0] || !OF_IMAGES.test(path)) return undefined
  return findingOf(
    'FileNotMounted',
    `The image ${container.image} has no file ${path}, and no volume provides it.`,
    {
      remedy: 'Use a version of the image that has the file, mount the file, or correct the path.',
    },
  )
}
