import { below, each, SETTLE, stepsFor, type Edits, type Suite } from '../../steps.ts'
import { CONTAINER, LABELS, lifeCycle, POD } from './templates.ts'

const steps = stepsFor(POD)
const { create } = steps
const priorityClasses = stepsFor({ apiVersion: 'scheduling.k8s.io/v1', kind: 'PriorityClass' })
const accounts = stepsFor({ apiVersion: 'v1', kind: 'ServiceAccount' })
const REQUIRED = 'requiredDuringSchedulingIgnoredDuringExecution'
const PREFERRED = 'preferredDuringSchedulingIgnoredDuringExecution'
const TERM = { topologyKey: 'kubernetes.io/hostname', labelSelector: { matchLabels: LABELS } }
const SPREAD = { ...TERM, maxSkew: 1, whenUnsatisfiable: 'DoNotSchedule' }
const inSpec = (edits: Edits) => create(below('spec', edits))
const onNodes = (term: object) =>
  inSpec({ [`affinity.nodeAffinity.${REQUIRED}.nodeSelectorTerms`]: [term] })

export const suite: Suite = {
  cases: {
    ...lifeCycle(steps, { 'spec.containers.0.image': 'nginx:1.28' }),
    'is created with a status': create({ status: { phase: 'Running', podIP: '203.0.113.5' } }),
    'has a priority class': [
      priorityClasses.create({ value: 1000 }),
      SETTLE,
      inSpec({ priorityClassName: '$id' }),
    ],
    'has an account with pull secrets': [
      accounts.create({ imagePullSecrets: [{ name: 'registry' }] }),
      inSpec({ serviceAccountName: 'a' }),
    ],
    'has an old AppArmor annotation': create({
      'metadata.annotations': {
        'container.apparmor.security.beta.kubernetes.io/app': 'runtime/default',
      },
    }),
    'has an old seccomp annotation': create({
      'metadata.annotations': { 'seccomp.security.alpha.kubernetes.io/pod': 'runtime/default' },
    }),
    'has a deletion cost that is no number': create({
      'metadata.annotations': { 'controller.kubernetes.io/pod-deletion-cost': 'low' },
    }),
    'is a mirror pod without a node': create({
      'metadata.annotations': { 'kubernetes.io/config.mirror': 'a' },
    }),
    'spreads by its own label': create({
      'metadata.labels.hash': '1',
      'spec.topologySpreadConstraints': [{ ...SPREAD, matchLabelKeys: ['hash'] }],
    }),
    ...each(inSpec, {
      'has no containers': { containers: [] },
      'has two containers of one name': { 'containers.1': CONTAINER },
      'has an init container named as a container': { initContainers: [CONTAINER] },
      'has ephemeral containers': { ephemeralContainers: [{ name: 'b', image: 'b' }] },
      'has an unknown restart policy': { restartPolicy: 'Sometimes' },
      'has a deadline of zero': { activeDeadlineSeconds: 0 },
      'has a negative grace period': { terminationGracePeriodSeconds: -1 },
      'mounts no token': { automountServiceAccountToken: false },
      'has a missing account': { serviceAccountName: 'nobody' },
      'uses the old account field': { serviceAccount: 'default' },
      'has a system priority': { priorityClassName: 'system-node-critical' },
      'has a missing priority class': { priorityClassName: 'missing' },
      'sets its own priority': { priority: 5 },
      'has a missing runtime class': { runtimeClassName: 'missing' },
      'sets its own overhead': { overhead: { cpu: '1' } },
      'names its node': { nodeName: 'node-1' },
      'names an invalid node': { nodeName: 'Node_1' },
      'has a hostname and a subdomain': { hostname: 'h', subdomain: 's' },
      'has a hostname with dots': { hostname: 'h.example.com' },
      'has host aliases': { hostAliases: [{ ip: '203.0.113.5', hostnames: ['db', 'db.local'] }] },
      'has an alias for no address': { hostAliases: [{ ip: 'db', hostnames: ['db'] }] },
      'repeats a pull secret': { imagePullSecrets: [{ name: 'a' }, { name: 'a' }] },
      'has a pull secret without a name': { imagePullSecrets: [{ name: '' }] },
      'has an unknown DNS policy': { dnsPolicy: 'Cluster' },
      'has no DNS at all': { dnsPolicy: 'None' },
      'has its own DNS': {
        dnsPolicy: 'None',
        dnsConfig: { nameservers: ['203.0.113.53'], options: [{ name: 'ndots', value: '2' }] },
      },
      'has a name server that is no address': { 'dnsConfig.nameservers': ['dns.example.com'] },
      'has an invalid search domain': { 'dnsConfig.searches': ['a b'] },
      'has a DNS option without a name': { 'dnsConfig.options': [{ value: '2' }] },
      'uses the host network': { hostNetwork: true, 'containers.0.ports.0.containerPort': 80 },
      'maps a port on the host network': {
        hostNetwork: true,
        'containers.0.ports': [{ containerPort: 80, hostPort: 8080 }],
      },
      'shares processes with the host too': { hostPID: true, shareProcessNamespace: true },
      'has a user namespace and the host network': { hostUsers: false, hostNetwork: true },
      'has a security context': {
        securityContext: {
          runAsUser: 1000,
          fsGroup: 2000,
          seccompProfile: { type: 'RuntimeDefault' },
        },
      },
      'runs as a negative user': { 'securityContext.runAsUser': -1 },
      'has an unknown group change policy': { 'securityContext.fsGroupChangePolicy': 'Never' },
      'has a local seccomp profile without a file': {
        'securityContext.seccompProfile.type': 'Localhost',
      },
      'has a local AppArmor profile without a name': {
        'securityContext.appArmorProfile.type': 'Localhost',
      },
      'has an invalid sysctl': { 'securityContext.sysctls': [{ name: 'Net..a', value: '1' }] },
      'runs on Linux': { 'os.name': 'linux' },
      'runs on an unknown system': { 'os.name': 'plan9' },
      'runs on Windows as a Linux user': { 'os.name': 'windows', 'securityContext.runAsUser': 1 },
      'has a readiness gate': { readinessGates: [{ conditionType: 'example.com/ready' }] },
      'has a scheduling gate': { schedulingGates: [{ name: 'example.com/quota' }] },
      'has a scheduling gate and a node': { schedulingGates: [{ name: 'a' }], nodeName: 'n' },
      'has resources of its own': { 'resources.limits': { cpu: '1', memory: '1Gi' } },
      'has an invalid node selector': { nodeSelector: { zone: 'eu west' } },
      'avoids its peers': { [`affinity.podAntiAffinity.${REQUIRED}`]: [TERM] },
      'avoids its peers without a topology': {
        [`affinity.podAntiAffinity.${REQUIRED}`]: [{ ...TERM, topologyKey: undefined }],
      },
      'prefers its peers by weight 0': {
        [`affinity.podAffinity.${PREFERRED}`]: [{ weight: 0, podAffinityTerm: TERM }],
      },
      'requires nodes without terms': { [`affinity.nodeAffinity.${REQUIRED}`]: {} },
    }),
    ...each(onNodes, {
      'requires a zone': { matchExpressions: [{ key: 'zone', operator: 'In', values: ['a'] }] },
      'requires a deprecated label': {
        matchExpressions: [{ key: 'beta.kubernetes.io/arch', operator: 'Exists' }],
      },
      'requires nodes by an unknown operator': { matchExpressions: [{ key: 'a', operator: 'Is' }] },
      'requires nodes by Gt without a value': { matchExpressions: [{ key: 'a', operator: 'Gt' }] },
      'requires nodes by an unknown field': {
        matchFields: [{ key: 'spec.podCIDR', operator: 'In', values: ['a'] }],
      },
    }),
    ...each((toleration: Edits) => inSpec({ tolerations: [toleration] }), {
      'tolerates everything': { operator: 'Exists' },
      'tolerates a taint': { key: 'gpu', value: 'yes', effect: 'NoSchedule' },
      'tolerates a value without a key': { value: 'a' },
      'tolerates by Exists with a value': { key: 'a', operator: 'Exists', value: 'b' },
      'tolerates an invalid value': { key: 'a', value: 'b c' },
      'tolerates an unknown effect': { key: 'a', effect: 'NoRun' },
      'tolerates NoSchedule for a time': { key: 'a', effect: 'NoSchedule', tolerationSeconds: 5 },
    }),
    ...each((edits: Edits) => inSpec({ topologySpreadConstraints: [{ ...SPREAD, ...edits }] }), {
      spreads: {},
      'spreads without a skew': { maxSkew: undefined },
      'spreads without a topology': { topologyKey: undefined },
      'spreads without an action': { whenUnsatisfiable: undefined },
      'spreads without a selector': { labelSelector: undefined },
      'spreads over no domains': { minDomains: 0 },
    }),
    'spreads twice over one topology': inSpec({ topologySpreadConstraints: [SPREAD, SPREAD] }),
  },
  known: {
    'Kubernetes 1.37 reports the field at its real path.': ['shares processes with the host too'],
    "Kubernetes 1.37 defaults a pod's own requests after admission, so no manager owns them.": [
      'has resources of its own',
    ],
  },
}
