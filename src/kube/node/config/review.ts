import type { Container, Pod, PodSpec } from '../../api/generated/core.ts'
import { warning, type KubeEventDraft } from '../../client/event-recorder.ts'

/** What a node can enforce. */
export interface NodeFeatures {
  readonly hasCgroups: boolean
  readonly hasSeLinux: boolean
}

/** What not every container runtime can do. */
export interface RuntimeFeatures {
  readonly hasCdi?: boolean | undefined
  readonly hasImageVolumes?: boolean | undefined
  readonly hasRecursiveReadOnly?: boolean | undefined
  readonly hasSeLinux?: boolean | undefined
  readonly hasStrictGroups?: boolean | undefined
  readonly hasUserNamespaces?: boolean | undefined
}

/** A field that is set and has no effect, and the reason. */
type IgnoredPodField = readonly [path: string, why: string]

/** The fields that Keelson acts on or refuses. Any other is reported, also one of a newer API. */
const POD_FIELDS = wordsOf(`
  activeDeadlineSeconds affinity automountServiceAccountToken containers dnsConfig dnsPolicy
  enableServiceLinks ephemeralContainers hostAliases hostIPC hostNetwork hostPID hostUsers hostname
  hostnameOverride imagePullSecrets initContainers nodeName nodeSelector os overhead
  preemptionPolicy priority priorityClassName readinessGates resourceClaims resources restartPolicy
  runtimeClassName schedulerName schedulingGates securityContext serviceAccount serviceAccountName
  setHostnameAsFQDN shareProcessNamespace subdomain terminationGracePeriodSeconds tolerations
  topologySpreadConstraints volumes`)
const CONTAINER_FIELDS = wordsOf(`
  args command env envFrom image imagePullPolicy lifecycle livenessProbe name ports readinessProbe
  resizePolicy resources restartPolicy restartPolicyRules securityContext startupProbe stdin
  stdinOnce targetContainerName terminationMessagePath terminationMessagePolicy tty volumeDevices
  volumeMounts workingDir`)

const UNSUPPORTED = 'it is not supported'

/** A warning for each field of a pod that is set and has no effect on this node. */
export function ignoredFields({ spec }: Pod, features: NodeFeatures): readonly KubeEventDraft[] {
  const lists = ['initContainers', 'containers', 'ephemeralContainers'] as const
  const ofContainers = lists.flatMap((list) =>
    (spec[list] ?? []).flatMap((container) =>
      noticesOf(`spec.${list}{${container.name}}`, containerFindings(container, features)),
    ),
  )
  return [...noticesOf('spec', commonFindings(spec, POD_FIELDS, features)), ...ofContainers]
}

/** Throws if a pod asks for isolation that the node cannot give, or for another system. */
export function requireSupport(
  { spec }: Pod,
  { volumeMounts = [] }: Container,
  runtime: RuntimeFeatures = {},
): void {
  if (spec.os !== undefined && spec.os.name !== 'linux') {
    throw new Error('spec.os.name other than linux is not supported by this node')
  }
  const images = (spec.volumes ?? []).flatMap(({ name, image }) => (image ? name : []))
  const rows = [
    [
      'spec.hostUsers: false',
      spec.hostUsers === false && !runtime.hasUserNamespaces,
      '2.0 and runc 1.2',
    ],
    [
      'spec.securityContext.supplementalGroupsPolicy: Strict',
      spec.securityContext.supplementalGroupsPolicy === 'Strict' && !runtime.hasStrictGroups,
      '2.0',
    ],
    [
      'recursiveReadOnly: Enabled',
      volumeMounts.some((one) => one.recursiveReadOnly === 'Enabled') &&
        !runtime.hasRecursiveReadOnly,
      '2.0',
    ],
    [
      'an image volume',
      volumeMounts.some(({ name }) => images.includes(name)) && !runtime.hasImageVolumes,
      '2.1',
    ],
  ] as const
  const [what, , version] = rows.find(([, isLacking]) => isLacking) ?? []
  if (what === undefined) return
  throw new Error(`${what} is not supported by this node: it needs containerd ${version}`)
}

function containerFindings(
  container: Container,
  features: NodeFeatures,
): readonly IgnoredPodField[] {
  const { lifecycle } = container
  const found = commonFindings(container, CONTAINER_FIELDS, features)
  if (lifecycle?.stopSignal) found.push(['lifecycle.stopSignal', "the image's signal is sent"])
  return found
}

function commonFindings(
  owner: PodSpec | Container,
  known: ReadonlySet<string>,
  { hasCgroups, hasSeLinux }: NodeFeatures,
): IgnoredPodField[] {
  const found = Object.keys(owner)
    .filter((name) => !known.has(name))
    .map((name): IgnoredPodField => [name, UNSUPPORTED])
  for (const name of Object.keys(owner.resources?.limits ?? {})) {
    const path = `resources.limits.${name}`
    const needsCgroups = name !== 'ephemeral-storage' && !name.includes('/')
    if (needsCgroups && !hasCgroups) found.push([path, 'the node has no cgroups'])
  }
  const { seLinuxOptions, windowsOptions } = owner.securityContext ?? {}
  if (!hasSeLinux && hasFields(seLinuxOptions)) {
    found.push([
      'securityContext.seLinuxOptions',
      'SELinux is off on the node or in its containerd',
    ])
  }
  if (hasFields(windowsOptions))
    found.push(['securityContext.windowsOptions', 'the node runs Linux'])
  return found
}

function hasFields(options: object = {}): boolean {
  return Object.keys(options).length > 0
}

function noticesOf(at: string, findings: readonly IgnoredPodField[]): readonly KubeEventDraft[] {
  return findings.map(([path, why]) => warning('FieldIgnored', `${at}.${path} is ignored: ${why}`))
}

function wordsOf(text: string): ReadonlySet<string> {
  return new Set(text.trim().split(/\s+/))
}
