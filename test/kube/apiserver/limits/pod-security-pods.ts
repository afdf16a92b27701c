/** A pod that meets `restricted`, with these changes. */
export interface Variant {
  readonly annotations?: object
  readonly spec?: object
  /** Added to the pod's security context. */
  readonly context?: object
  /** Added to the security context of the first container. */
  readonly own?: object
  /** Added to the first container. */
  readonly first?: object
  /** Whether an init container and a second container are like the first. */
  readonly isInAll?: boolean
}

const HOST = '203.0.113.7'
const UNCONFINED = { type: 'Unconfined' }
const LOCAL = { type: 'Localhost', localhostProfile: 'p' }
const APP_ARMOR = 'container.apparmor.security.beta.kubernetes.io/c'
const NO_LINUX = { allowPrivilegeEscalation: undefined, capabilities: undefined }

function adding(...add: readonly string[]): object {
  return { capabilities: { drop: ['ALL'], add } }
}

function sysctls(...names: readonly string[]): object {
  return { sysctls: names.map((name) => ({ name, value: '1' })) }
}

function volumes(...sources: readonly object[]): Variant {
  return { spec: { volumes: sources.map((source, at) => ({ name: `v${at}`, ...source })) } }
}

/** The settings that a pod and a container both have. */
const SHARED: Readonly<Record<string, object>> = {
  'AppArmor unconfined': { appArmorProfile: UNCONFINED },
  'AppArmor of the node': { appArmorProfile: LOCAL },
  'seccomp unconfined': { seccompProfile: UNCONFINED },
  'seccomp of the node': { seccompProfile: LOCAL },
  'an SELinux type of containers': { seLinuxOptions: { type: 'container_init_t', level: 's0' } },
  'another SELinux type': { seLinuxOptions: { type: 'spc_t' } },
  'an SELinux user and role': { seLinuxOptions: { user: 'u', role: 'r', type: 'x_t' } },
  'runAsNonRoot false': { runAsNonRoot: false },
  'user 0': { runAsUser: 0 },
  'user 1000': { runAsUser: 1000 },
}

/** Pods that break one rule, or just keep it. */
export const VARIANTS: Readonly<Record<string, Variant>> = {
  compliant: {},
  'no settings': {
    context: { runAsNonRoot: undefined, seccompProfile: undefined },
    own: NO_LINUX,
    isInAll: true,
  },
  ...Object.fromEntries(
    Object.entries(SHARED).flatMap(([title, setting]): [string, Variant][] => [
      [`${title} in the pod`, { context: setting }],
      [`${title} in a container`, { own: setting }],
      [`${title} everywhere`, { context: setting, own: setting, isInAll: true }],
    ]),
  ),
  'settings only in the container': {
    context: { runAsNonRoot: undefined, seccompProfile: undefined },
    own: { runAsNonRoot: true, seccompProfile: { type: 'RuntimeDefault' } },
  },
  'an unconfined AppArmor annotation': {
    annotations: { [APP_ARMOR]: 'unconfined' },
    own: { appArmorProfile: UNCONFINED },
  },
  'a local AppArmor annotation': { annotations: { [APP_ARMOR]: 'localhost/p' } },
  'seccomp annotations': {
    context: { seccompProfile: undefined },
    annotations: {
      'seccomp.security.alpha.kubernetes.io/pod': 'unconfined',
      'container.seccomp.security.alpha.kubernetes.io/c': 'unconfined',
    },
  },
  privileged: { own: { privileged: true, allowPrivilegeEscalation: true } },
  'privileged everywhere': { own: { ...NO_LINUX, privileged: true }, isInAll: true },
  'privileged false': { own: { privileged: false } },
  'NET_BIND_SERVICE added': { own: adding('NET_BIND_SERVICE') },
  'a default capability added': { own: adding('CHOWN') },
  'other capabilities added': { own: adding('SYS_TIME', 'NET_RAW', 'KILL'), isInAll: true },
  'a capability added and none dropped': { own: { capabilities: { add: ['NET_ADMIN'] } } },
  'the network of the node': { spec: { hostNetwork: true } },
  'all namespaces of the node': { spec: { hostNetwork: true, hostPID: true, hostIPC: true } },
  'a container port': { first: { ports: [{ containerPort: 80 }] } },
  'host ports': {
    first: { ports: [9, 10].map((port) => ({ containerPort: port, hostPort: port })) },
  },
  'a probe of another host': { first: { livenessProbe: { tcpSocket: { host: HOST, port: 1 } } } },
  'a probe and a hook of other hosts': {
    first: {
      startupProbe: { httpGet: { host: HOST, port: 1 } },
      lifecycle: { preStop: { httpGet: { host: '203.0.113.10', port: 1 } } },
    },
  },
  'an unmasked /proc': { spec: { hostUsers: false }, own: { procMount: 'Unmasked' } },
  'user 0 in a user namespace': { spec: { hostUsers: false }, own: { runAsUser: 0 } },
  'a safe sysctl': { context: sysctls('kernel.shm_rmid_forced') },
  'unsafe sysctls': { context: sysctls('net.core.somaxconn', 'kernel.msgmax') },
  'a host path': volumes({ hostPath: { path: '/a' } }),
  'host paths and NFS': volumes(
    { nfs: { server: HOST, path: '/' } },
    { hostPath: { path: '/a' } },
    { hostPath: { path: '/b' } },
  ),
  'harmless volumes': volumes(
    { emptyDir: {} },
    {},
    { secret: { secretName: 's' } },
    { configMap: { name: 'm' } },
    { csi: { driver: 'd' } },
    { persistentVolumeClaim: { claimName: 'c' } },
  ),
  'a host process': {
    spec: { hostNetwork: true },
    context: { windowsOptions: { hostProcess: true } },
    own: { windowsOptions: { hostProcess: true } },
  },
  Windows: {
    spec: { os: { name: 'windows' } },
    context: { seccompProfile: undefined },
    own: NO_LINUX,
  },
}

/** Pods whose verdict depends on the version of the standard. */
export const BY_VERSION: Readonly<Record<string, Variant>> = {
  'newer allowances': {
    first: { readinessProbe: { httpGet: { host: HOST, port: 1 } } },
    context: {
      seLinuxOptions: { type: 'container_engine_t' },
      ...sysctls(
        'net.ipv4.ip_local_reserved_ports',
        'net.ipv4.tcp_fin_timeout',
        'net.ipv4.tcp_rmem',
      ),
    },
  },
  'newer demands': { context: { seccompProfile: undefined, runAsUser: 0 }, own: NO_LINUX },
  Windows: VARIANTS['Windows'] ?? {},
}

/** The pod or pod template of a variant. */
export function podOf(variant: Variant, name?: string): { metadata: object; spec: object } {
  const { annotations, spec, context, own, first, isInAll = false } = variant
  const securityContext = { allowPrivilegeEscalation: false, ...adding(), ...own }
  const named = (as: string): object => ({ name: as, image: 'i', securityContext, ...first })
  return {
    metadata: { name, annotations, labels: { app: 'a' } },
    spec: {
      securityContext: {
        runAsNonRoot: true,
        seccompProfile: { type: 'RuntimeDefault' },
        ...context,
      },
      initContainers: isInAll ? [named('z')] : [],
      containers: (isInAll ? ['c', 'b'] : ['c']).map(named),
      ...spec,
    },
  }
}
