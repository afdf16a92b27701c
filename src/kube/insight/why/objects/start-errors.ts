// Why a node does not start a container. The node's message is the only evidence of a Secret's
// keys, and Keelson's agent words it as the kubelet does.
import { ConfigMap, Secret, type Pod, type Volume } from '../../../api/generated/core.ts'
import { keyMissing, missing } from '../any-kind/references.ts'
import { kubectl, noting, on, type SuggestedShellCommand } from '../commands.ts'
import { isAbsent, type DiagnosisClusterView } from '../evidence.ts'
import { findingOf, ofNode, type TracedFinding } from '../finding.ts'
import { fixOf } from '../fixes/kinds.ts'
import { absentProgram } from './command-line.ts'
import { hiddenFile, mountIn, projectionOf, volumeText, wrongFileType } from './mounts.ts'
import {
  changeContainer,
  changeSpec,
  type PodOwningWorkload,
  type ContainerUnderDiagnosis,
} from './origin.ts'

type ContainerStartErrorRule = readonly [
  RegExp,
  (
    subject: ContainerUnderDiagnosis & { readonly evidence: DiagnosisClusterView },
    ...groups: string[]
  ) => TracedFinding | undefined,
]

const NO_PLATFORM = /no match for platform|no matching manifest for/

const START_ERRORS: readonly ContainerStartErrorRule[] = [
  // A node of `keelson up` fetches a loaded image as it inspects it, which is no pull.
  [NO_PLATFORM, platformMissing],
  [
    /\b(configmap|secret) "([^"]+)" not found/,
    ({ pod: { metadata }, evidence }, kind, name) =>
      missing(kind === 'secret' ? Secret : ConfigMap, { ...metadata, name }, evidence),
  ],
  [
    /couldn't find key (\S+) in (ConfigMap|Secret) \S+\/(\S+)/,
    ({ pod }, key, kind, name) => keyMissing(pod, kind, name, key),
  ],
  [
    /volume "([^"]+)".*non-existent (config|secret) key: (\S+)/,
    ({ pod }, volumeName, sort, key) => {
      const volume = pod.spec.volumes?.find(({ name }) => name === volumeName)
      const name = volume?.configMap?.name ?? volume?.secret?.secretName ?? 'NAME'
      return keyMissing(pod, sort === 'config' ? 'ConfigMap' : 'Secret', name, key)
    },
  ],
  [
    /runAsNonRoot and image (will run as root|has non-numeric user)/,
    ({ container, origin }, problem) =>
      findingOf(
        'RunsAsRoot',
        `The container ${container.name} has runAsNonRoot, but its image ${problem}.`,
        {
          fix: fixOf(
            'runAsNobody',
            noting(
              changeContainer(origin, container, { securityContext: { runAsUser: 65_534 } }),
              'The ID 65534 is the user nobody. If the image has its own user, use that ID.',
            ),
          ),
        },
      ),
  ],
  [
    /exec: \\?"(.+?)\\?":.*(executable file not found|no such file|permission denied)/,
    programError,
  ],
  [
    /error mounting .* to rootfs at \\?"([^"\\]+).*not a directory/,
    (subject, path) => {
      const mounted = mountIn(path, subject)
      return mounted && wrongFileType(subject, mounted, subject.evidence)
    },
  ],
  [
    /error mounting .* to rootfs at \\?"([^"\\]+)\/.*read-only file system/,
    (subject, directory) => {
      const { mount, volume } =
        mountIn(`${directory} ${directory.replace('/var/run', '/run')}`, subject) ?? {}
      if (mount === undefined || volume === undefined) return undefined
      return findingOf(
        'MountHidesFile',
        `The container ${subject.container.name} mounts ${volumeText(volume)} read-only over all of ${mount.mountPath}, where the node must mount other files too.`,
      )
    },
  ],
  [
    /OOM-killed|memory limit too low|unable to set memory limit|Minimum memory limit/,
    (subject) =>
      findingOf(
        'OutOfMemory',
        `The memory limit of ${subject.container.resources.limits?.['memory']} is too low to start the container ${subject.container.name}. The unit for mebibytes is Mi.`,
      ),
  ],
  [
    /hostPath type check failed: (.*)/,
    ({ pod }, problem) =>
      findingOf(
        'HostPathMissing',
        `A hostPath volume cannot be mounted on the node ${pod.spec.nodeName}: ${problem}.`,
      ),
  ],
  [
    /Multi-Attach error for volume "([^"]+)"/,
    (_, name) =>
      findingOf(
        'VolumeAttachedElsewhere',
        `The volume ${name} is attached to another node, and only one node can have it.`,
        { look: kubectl(undefined, 'get', 'volumeattachments') },
      ),
  ],
]

const UNREACHABLE = /no such host|dial tcp|i\/o timeout|connection refused|network is unreachable/i
const UNAUTHORIZED = /unauthorized|access denied|authorization failed|no basic auth|\b40[13] /i

function platformMissing({ pod, container }: ContainerUnderDiagnosis): TracedFinding {
  return findingOf(
    'ImagePlatformWrong',
    `The image ${container.image} is not built for the platform of the node ${pod.spec.nodeName}.`,
  )
}

function programError(
  subject: ContainerUnderDiagnosis & { readonly evidence: DiagnosisClusterView },
  quoted: string,
  problem: string,
): TracedFinding {
  const { container, origin, evidence } = subject
  const program = container.command?.[0] ?? quoted
  const mounted = /\s/.test(program)
    ? undefined
    : mountIn(program.replace(/^\.(?=\/)/, container.workingDir ?? '.'), subject)
  if (problem !== 'permission denied')
    return (mounted && hiddenFile(subject, mounted, evidence)) ?? absentProgram(subject, program)
  if (mounted?.mount.mountPath === program && !mounted.mount.subPath)
    return wrongFileType(subject, mounted, evidence)
  return findingOf(
    'CommandNotFound',
    `The command ${program} from ${mounted ? volumeText(mounted.volume) : `the image ${container.image}`} is not executable.`,
    { fix: fixOf('makeExecutable', mounted && makeExecutable(origin, mounted.volume)) },
  )
}

/** Undefined for a volume whose modes the pod's spec does not set. */
function makeExecutable(
  origin: PodOwningWorkload,
  volume: Volume,
): SuggestedShellCommand | undefined {
  const field = projectionOf(volume)
  const volumes = field && [{ name: volume.name, [field]: { defaultMode: 0o755 } }]
  return noting(
    volumes && changeSpec(origin, { volumes }),
    "This gives the volume's files the mode 0755, which is 493 in JSON.",
  )
}

/** Reads a node's message about a container that it cannot create or start. */
export function startError(
  subject: ContainerUnderDiagnosis,
  reason: string,
  message: string,
  evidence: DiagnosisClusterView,
): TracedFinding {
  for (const [pattern, read] of START_ERRORS) {
    const match = pattern.exec(message)
    const finding = match && read({ ...subject, evidence }, ...match.slice(1))
    if (finding) return finding
  }
  return findingOf(
    'CannotStart',
    `The container ${subject.container.name} cannot start: ${message || reason}`,
    { look: on(subject.pod, 'describe') },
  )
}

/** Reads the reason and the message of a container that waits for its image. */
export function imageError(
  subject: ContainerUnderDiagnosis,
  reason: string,
  message: string,
  evidence: DiagnosisClusterView,
): TracedFinding {
  const { pod, container } = subject
  const { image } = container
  if (reason === 'InvalidImageName') {
    return findingOf('ImageNameInvalid', `"${image}" is not a valid name of an image.`)
  }
  if (reason === 'ErrImageNeverPull') {
    return findingOf(
      'ImageNeverPulled',
      `The image ${image} is not on the node, and imagePullPolicy is Never.`,
    )
  }
  const chain = [message.replace(/^Back-off pulling image "[^"]*": (ErrImagePull: )?/, '')]
  // The next two texts come from the registry of `keelson up`, which pulls for its nodes.
  if (message.includes('the cluster is offline')) {
    return findingOf(
      'ImageNotFound',
      `The cluster runs with --offline, and its own registry has no image ${image}.`,
      {
        remedy:
          "If the image's name is correct, run keelson image load FILE, " +
          'or start keelson up without --offline.',
      },
    )
  }
  if (message.includes('the registry is unreachable')) {
    return findingOf(
      'RegistryUnreachable',
      `The cluster cannot reach the registry of the image ${image}.`,
      {
        chain,
        remedy:
          "Check the registry's host name, and the DNS, proxy and firewall " +
          'of the host that runs keelson up. Without a network, run keelson image load FILE.',
      },
    )
  }
  if (UNAUTHORIZED.test(message)) {
    return (
      pullSecretMissing(pod, chain, evidence) ??
      findingOf(
        'ImageUnauthorized',
        `The registry refuses the image ${image}: it is private, or does not exist.`,
        { chain },
      )
    )
  }
  if (UNREACHABLE.test(message)) {
    const cause = `The node ${pod.spec.nodeName} cannot reach the registry of the image ${image}.`
    const node = ofNode(pod.spec.nodeName)
    return findingOf('RegistryUnreachable', cause, { subject: node, chain })
  }
  // containerd ends this message with "not found" too.
  if (NO_PLATFORM.test(message)) return platformMissing(subject)
  if (/: not found|manifest unknown/.test(message)) {
    return findingOf('ImageNotFound', `The registry has no image ${image}.`)
  }
  return findingOf('ImagePullFailed', `The image ${image} cannot be pulled.`, { chain })
}

/** A node pulls without a Secret that it cannot find, so the registry's refusal hides the cause. */
function pullSecretMissing(
  { metadata: { namespace }, spec }: Pod,
  chain: readonly string[],
  evidence: DiagnosisClusterView,
): TracedFinding | undefined {
  const name = spec.imagePullSecrets
    ?.map((one) => one.name)
    .find((name) => name && isAbsent(evidence, Secret, { namespace, name }))
  if (name === undefined) return undefined

  return {
    ...missing(Secret, { namespace, name }, evidence),
    message: `The pull Secret ${name} does not exist in the namespace ${namespace}.`,
    chain,
    fix: undefined,
  }
}
