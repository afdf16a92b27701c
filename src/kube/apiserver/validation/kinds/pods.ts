import type { JsonObject } from '../../../../proto/index.ts'
import { isObject, objectsOf, partOf, textIn, textOf, textsOf } from '../../../api/json.ts'
import { labelProblems } from '../label-rules.ts'
import { metadataOf } from '../../../api/metadata.ts'
import {
  duplicate,
  forbidden,
  invalidValue,
  required,
  unknownName,
  type Problem,
  type TypeRule,
} from '../problem.ts'
import { repeatedNames, repeats } from '../repeated-names.ts'
import { privilegeProblems, sysctlProblems } from './pod-security.ts'

type Placed = readonly [item: JsonObject, at: string]

/** The items of a list, each with its path. */
function placed(object: JsonObject, list: string, at: string): readonly Placed[] {
  return objectsOf(object[list]).map((item, index) => [item, `${at}.${list}[${index}]`])
}

/** Applies to pods only: a template may hold a blank image as a placeholder. */
function imageProblems(pod: JsonObject): readonly Problem[] {
  const why = 'must not have leading or trailing whitespace'
  return ['containers', 'initContainers']
    .flatMap((list) => placed(partOf(pod, 'spec'), list, 'spec'))
    .filter(([{ image }]) => textOf(image) !== textOf(image).trim())
    .map(([{ image }, at]) => invalidValue(`${at}.image`, image, why))
}

/** Refuses fields that cannot be set when a pod is created. */
function createProblems(pod: JsonObject): readonly Problem[] {
  if ('resourceVersion' in metadataOf(pod)) return []
  const spec = partOf(pod, 'spec')
  const why = 'cannot be set until all schedulingGates have been cleared'
  return [
    ...('ephemeralContainers' in spec
      ? [forbidden('spec.ephemeralContainers', 'cannot be set on create')]
      : []),
    ...('nodeName' in spec && 'schedulingGates' in spec ? [forbidden('spec.nodeName', why)] : []),
  ]
}

function podProblems(spec: JsonObject, at: string): readonly Problem[] {
  const containers = objectsOf(spec['containers'])
  const names = new Set(containers.map((one) => textIn(one, 'name')))
  const volumes = objectsOf(spec['volumes'])
  const first = placed(spec, 'initContainers', at)
  const main = placed(spec, 'containers', at)
  const claims = objectsOf(spec['resourceClaims']).map((one) => textIn(one, 'name'))
  return [
    ...repeatedNames(volumes, `${at}.volumes`),
    ...repeatedNames(containers, `${at}.containers`),
    ...repeatedNames(objectsOf(spec['initContainers']), `${at}.initContainers`, names),
    ...[...first, ...main, ...placed(spec, 'ephemeralContainers', at)].flatMap(
      ([container, place]) => [
        ...privilegeProblems(container, spec, place),
        ...mountProblems(container, volumes, `${place}.volumeMounts`),
        ...claimProblems(partOf(container, 'resources'), claims, `${place}.resources`),
      ],
    ),
    // Init containers run one at a time, so they may reuse a host port.
    ...first.flatMap((one) => takenPortProblems([one])),
    ...takenPortProblems(main),
    ...repeatedNames(objectsOf(spec['schedulingGates']), `${at}.schedulingGates`),
    ...initContainerProblems(spec, at),
    ...ephemeralNameProblems(spec, at),
    ...hostProblems(spec, at),
    ...sysctlProblems(spec, at),
    ...labelProblems(`${at}.nodeSelector`, spec['nodeSelector']),
  ]
}

function mountProblems(
  container: JsonObject,
  volumes: readonly JsonObject[],
  at: string,
): readonly Problem[] {
  const paths = new Set<string>()
  return objectsOf(container['volumeMounts']).flatMap((mount, index) => {
    const name = textIn(mount, 'name')
    const path = textIn(mount, 'mountPath')
    const isKnown = name === '' || volumes.some((volume) => volume['name'] === name)
    const isTaken = path !== '' && paths.has(path)
    paths.add(path)
    return [
      ...(isKnown ? [] : [unknownName(`${at}[${index}].name`, name)]),
      ...(isTaken ? [invalidValue(`${at}[${index}].mountPath`, path, 'must be unique')] : []),
    ]
  })
}

function claimProblems(
  resources: JsonObject,
  known: readonly string[],
  at: string,
): readonly Problem[] {
  const why = 'must be one of the names in pod.spec.resourceClaims'
  return placed(resources, 'claims', at)
    .filter(([{ name }]) => !known.includes(textOf(name)))
    .map(([{ name }, place]) => unknownName(place, textOf(name), why))
}

/** Containers that run concurrently cannot share a host port. */
function takenPortProblems(containers: readonly Placed[]): readonly Problem[] {
  const ports = containers
    .flatMap(([container, at]) => placed(container, 'ports', at))
    .filter(([port]) => 'hostPort' in port)
  const names = ports.map(([{ protocol, hostIP, hostPort }]) =>
    [protocol, hostIP, hostPort].map(textOf).join('/'),
  )
  return repeats(names).map(([index, name]) => duplicate(`${ports[index]?.[1]}.hostPort`, name))
}

function resolverProblems({ nameservers }: JsonObject, at: string): readonly Problem[] {
  const why = 'must not have more than 3 nameservers'
  return textsOf(nameservers).length > 3
    ? [invalidValue(`${at}.nameservers`, nameservers, why)]
    : []
}

/** Among init containers, only sidecars may have probes and lifecycle hooks. */
function initContainerProblems(spec: JsonObject, at: string): readonly Problem[] {
  const why = 'may not be set for init containers without restartPolicy=Always'
  return objectsOf(spec['initContainers']).flatMap((container, index) => {
    if (container['restartPolicy'] === 'Always') return []
    return ['lifecycle', 'livenessProbe', 'readinessProbe', 'startupProbe']
      .filter((name) => container[name] !== undefined)
      .map((name) => forbidden(`${at}.initContainers[${index}].${name}`, why))
  })
}

/** An ephemeral container has a name of its own, and its target is not ephemeral. */
function ephemeralNameProblems(spec: JsonObject, at: string): readonly Problem[] {
  const ephemeral = objectsOf(spec['ephemeralContainers'])
  if (ephemeral.length === 0) return []
  const others = [...objectsOf(spec['containers']), ...objectsOf(spec['initContainers'])]
  const names = new Set(others.map((one) => textIn(one, 'name')))
  const targets = placed(spec, 'ephemeralContainers', at).flatMap(([container, place]) => {
    const name = textIn(container, 'targetContainerName')
    return name === '' || names.has(name) ? [] : [unknownName(`${place}.targetContainerName`, name)]
  })
  return [...repeatedNames(ephemeral, `${at}.ephemeralContainers`, names), ...targets]
}

/** Validates the host namespaces and the DNS policy. */
function hostProblems(spec: JsonObject, at: string): readonly Problem[] {
  const found: Problem[] = []
  if (spec['hostPID'] === true && spec['shareProcessNamespace'] === true) {
    const why = 'ShareProcessNamespace and HostPID cannot both be enabled'
    found.push(invalidValue(`${at}.shareProcessNamespace`, true, why))
  }
  const servers = partOf(spec, 'dnsConfig')['nameservers']
  if (spec['dnsPolicy'] === 'None' && !(Array.isArray(servers) && servers.length > 0)) {
    const [place, why] = isObject(spec['dnsConfig'])
      ? [
          'dnsConfig.nameservers',
          'must provide at least one DNS nameserver when `dnsPolicy` is None',
        ]
      : ['dnsConfig', 'must provide `dnsConfig` when `dnsPolicy` is None']
    found.push(required(`${at}.${place}`, why))
  }
  return spec['hostNetwork'] === true ? [...found, ...hostPortProblems(spec, at)] : found
}

function hostPortProblems(spec: JsonObject, at: string): readonly Problem[] {
  const why = 'must match `hostPort` when `hostNetwork` is true'
  return objectsOf(spec['containers']).flatMap(({ ports }, index) =>
    objectsOf(ports).flatMap(({ containerPort, hostPort }, which) => {
      // A template may omit `hostPort`.
      if (hostPort === undefined || hostPort === containerPort) return []
      const place = `${at}.containers[${index}].ports[${which}].containerPort`
      return [invalidValue(place, containerPort, why)]
    }),
  )
}

function tolerationProblems(toleration: JsonObject, at: string): readonly Problem[] {
  const { key, operator, value, effect, tolerationSeconds } = toleration
  const found: Problem[] = []
  if (textOf(key) === '' && operator !== 'Exists') {
    const why =
      'operator must be Exists when `key` is empty, which means "match all values and all keys"'
    found.push(invalidValue(`${at}.operator`, operator ?? '', why))
  }
  if (tolerationSeconds !== undefined && effect !== 'NoExecute') {
    const why = "effect must be 'NoExecute' when `tolerationSeconds` is set"
    found.push(invalidValue(`${at}.effect`, effect ?? '', why))
  }
  if (operator === 'Exists' && textOf(value) !== '') {
    const why = "value must be empty when `operator` is 'Exists'"
    found.push(invalidValue(`${at}.operator`, toleration, why))
  }
  return found
}

function spreadProblems(constraint: JsonObject, at: string): readonly Problem[] {
  const { minDomains, whenUnsatisfiable } = constraint
  if (minDomains === undefined || whenUnsatisfiable === 'DoNotSchedule') return []
  const when = textOf(whenUnsatisfiable)
  const why = `can only use minDomains if whenUnsatisfiable=DoNotSchedule, not ${when}`
  return [invalidValue(`${at}.minDomains`, minDomains, why)]
}

function seccompProblems({ type, localhostProfile }: JsonObject, at: string): readonly Problem[] {
  const isNamed = textOf(localhostProfile) !== ''
  const place = `${at}.localhostProfile`
  if (type === 'Localhost') {
    return isNamed ? [] : [required(place, 'must be set when seccomp type is Localhost')]
  }
  const why = 'can only be set when seccomp type is Localhost'
  return isNamed ? [invalidValue(place, localhostProfile, why)] : []
}

export const podRules: Readonly<Record<string, TypeRule>> = {
  'core.Pod': (pod) => [...imageProblems(pod), ...createProblems(pod)],
  'core.PodDNSConfig': resolverProblems,
  'core.PodSpec': podProblems,
  'core.SeccompProfile': seccompProblems,
  'core.Toleration': tolerationProblems,
  'core.TopologySpreadConstraint': spreadProblems,
  'node.Scheduling': ({ nodeSelector }, at) => labelProblems(`${at}.nodeSelector`, nodeSelector),
}
