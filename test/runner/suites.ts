// Which tests run when, and what they need. A test's name is its file's path below test/ without
// `.test.ts`. An entry of a list is such a name, the name of a check in checks.ts, or a folder of
// either with a trailing slash.

/** Whether a list names this test, or a folder above it. */
export function isIn(list: readonly string[], name: string): boolean {
  return list.some((entry) => (entry.endsWith('/') ? name.startsWith(entry) : name === entry))
}

/**
 * - `quick`: `npm test`, which needs no root.
 * - `core`: each run of the gate, after `npm test`.
 * - `sliced`: each run of the gate has one slice of these, and `--all` has all.
 * - `soak`: only `npm run soak`.
 */
export type Suite = 'quick' | 'core' | 'sliced' | 'soak'

/** The first folder that matches decides. The checks have folders in name only. */
const SUITE_BY_FOLDER: readonly (readonly [folder: string, suite: Suite])[] = [
  ['e2e/basics/', 'quick'],
  ['e2e/stories/', 'core'],
  ['e2e/promises/', 'core'],
  ['e2e/', 'sliced'],
  ['soak/', 'soak'],
  ['verify/', 'core'],
  ['simulation/', 'core'],
  ['check/', 'sliced'],
]

/** A test's folder decides its suite. The folders that mirror src/ make up the quick one. */
export function suiteOf(name: string): Suite {
  return SUITE_BY_FOLDER.find(([folder]) => name.startsWith(folder))?.[1] ?? 'quick'
}

/** `.ci/run --store`: the tests of the foundations, the client and the store. */
export const STORE = [
  'base/',
  'os/',
  'proto/',
  'rpc/',
  'client/',
  'store/',
  'cli/',
  'docs/',
  'tidy/',
  'verify/',
  'simulation/raft',
  'simulation/unattended',
  'e2e/backups/',
  'e2e/basics/',
  'e2e/chaos/',
  'e2e/cli/',
  'e2e/client/',
  'e2e/conformance/',
  'e2e/embed/',
  'e2e/move/',
  'e2e/past/',
  'e2e/promises/data-of-changes',
  'e2e/promises/data-of-move',
  'e2e/promises/programs',
  'e2e/promises/released',
  'e2e/promises/rolling-upgrade',
  'e2e/rpc/',
  'e2e/store/',
  'e2e/stories/store',
  'e2e/stories/store-examples',
  'e2e/stories/store-tasks',
  'e2e/stories/twin-run',
  'e2e/twin/',
  'e2e/ways/',
]

/** These lie in those folders, but test objects, volumes or machines, or run Kubernetes. */
export const NOT_STORE = [
  'verify/chaos/inventory',
  'verify/chaos/machines/',
  'verify/judge/cluster-judge',
  'verify/sim/cluster-sim',
  'verify/sim/failover',
  'verify/sim/volume-sim',
  'e2e/backups/bad-input',
  'e2e/backups/extract',
  'e2e/backups/false-files',
  'e2e/backups/rest-server',
  'e2e/backups/under-kubernetes',
  'e2e/backups/up-restore',
  'e2e/backups/verify',
  'e2e/basics/up-objects',
  'e2e/chaos/machines/',
  'e2e/cli/image',
  'e2e/cli/own-cluster',
  'e2e/move/under-kubernetes',
  'e2e/ways/machine',
]

export function isOfStore(name: string): boolean {
  return isIn(STORE, name) && !isIn(NOT_STORE, name)
}

/**
 * The end-to-end tests of each folder of src/. They start `keelson` as a program, so their imports
 * do not show what they test.
 */
export const AREAS: Readonly<Record<string, readonly string[]>> = {
  'cluster-scripts/': ['e2e/package/', 'e2e/store/up', 'e2e/monitoring/', 'e2e/ways/processes'],
  'docs/cluster/add-and-remove-machines.md': ['e2e/manual/former-member'],
  'docs/cluster/local-backups.md': ['e2e/manual/local'],
  'docs/cluster/lost-majority.md': ['e2e/manual/disasters'],
  'docs/cluster/nodes.md': ['e2e/manual/local'],
  'docs/cluster/restore-cluster.md': ['e2e/manual/disasters'],
  'docs/store/': ['e2e/client/manual'],
  'docs/store/embed.md': ['e2e/embed/page'],
  'examples/': ['e2e/pods/examples', 'e2e/testing/'],
  'examples/store/': ['e2e/package/install'],
  'examples/store.yaml': ['e2e/package/release'],
  'package.json': ['e2e/package/'],
  'src/machines/certificates/': ['e2e/machines/'],
  'src/store/backup/': ['e2e/backups/', 'e2e/past/from-backup', 'e2e/machines/proven-backups'],
  'src/machines/takeover/objects/': ['e2e/takeover/'],
  'src/machines/status/': ['e2e/cli/own-cluster', 'e2e/chaos/machines/health'],
  'src/machines/init-and-join/': ['e2e/machines/', 'e2e/disasters/restore-machine', 'e2e/manual/'],
  'src/machines/removal/': [
    'e2e/machines/',
    'e2e/disasters/lose-machine',
    'e2e/manual/former-member',
  ],
  'src/machines/restores/claims/': ['e2e/restores/', 'e2e/machines/volume-backups'],
  'src/machines/takeover/': ['e2e/takeover/'],
  'src/machines/find-cluster/': ['e2e/cli/own-cluster'],
  'src/machines/volume-commands/': ['e2e/machines/failover'],
  'src/machines/doctor/': ['e2e/machines/doctor'],
  'src/store/snapshot/': ['e2e/store/adopt', 'e2e/store/backup', 'e2e/backups/'],
  'src/cli/': ['e2e/cli/', 'e2e/store/up', 'e2e/store/drop-in'],
  'src/store/ctl/past/': ['e2e/past/'],
  'src/cli/move/': ['e2e/move/'],
  'src/client/': ['e2e/client/'],
  'src/store/move/key-copy/': ['e2e/cli/ctl/migrate'],
  'src/client/past/': ['e2e/past/'],
  'src/console/': ['e2e/console/', 'e2e/pods/console'],
  'src/store/embed/': ['e2e/embed/'],
  'src/kube/insight/plan/': ['e2e/insight/plan/'],
  'src/kube/insight/rewind/': ['e2e/insight/rewind/', 'e2e/pods/rewind'],
  'src/kube/insight/why/': ['e2e/pods/why'],
  'src/kube/addons/': ['e2e/proxies/', 'e2e/addons/'],
  'src/kube/addons/local-volumes/': [
    'e2e/volumes/',
    'e2e/machines/failover',
    'e2e/machines/volumes/',
  ],
  'src/kube/apiserver/': ['e2e/kube/'],
  'src/kube/control-plane/': ['e2e/kube/'],
  'src/kube/controllers/': ['e2e/workloads/'],
  'src/kube/network/': ['e2e/network/', 'e2e/pods/network-policies', 'e2e/machines/networks'],
  'src/kube/network/failover/': ['e2e/machines/failover'],
  'src/kube/network/pod-network/': ['e2e/chaos/machines/power-cut'],
  'src/kube/node/': ['e2e/node/', 'e2e/pods/'],
  'src/kube/node/cri/': ['e2e/chaos/machines/power-cut'],
  'src/kube/scheduler/': ['e2e/workloads/'],
  'src/store/member/': ['e2e/store/membership', 'e2e/chaos/crash-points', 'e2e/twin/store/'],
  'src/store/raft/': ['e2e/store/membership', 'e2e/chaos/chaos'],
  'src/store/raft/transport/': ['e2e/twin/network/', 'e2e/store/start-scripts'],
  'src/rpc/': ['e2e/store/foreign-clients', 'e2e/store/tls', 'e2e/rpc/'],
  'src/rpc/dns/': ['e2e/twin/network/'],
  'src/machines/backups/': [
    'e2e/backups/',
    'e2e/machines/proven-backups',
    'e2e/machines/volume-backups',
  ],
  'src/machines/containerd/': ['e2e/chaos/machines/power-cut', 'e2e/machines/registries'],
  'src/machines/like-k3s/': ['e2e/like-k3s/'],
  'src/machines/process/': ['e2e/machines/', 'e2e/chaos/machines/power-cut'],
  'src/store/move/': ['e2e/move/'],
  'src/local/up/': ['e2e/store/up', 'e2e/machines/up-nodes'],
  'src/local/up/restore/': ['e2e/disasters/restore-local', 'e2e/manual/local'],
  'src/store/server/': [
    'e2e/conformance/',
    'e2e/store/auth',
    'e2e/store/foreign-clients',
    'e2e/twin/store/limits',
  ],
  'src/store/state/': ['e2e/conformance/'],
  'src/local/testing/': ['e2e/testing/'],
  'src/verify/chaos/': ['e2e/chaos/'],
}

/** These need a registry or an address, so they get no network namespace and keep extra CAs. */
export const ON_HOST_NETWORK = [
  'e2e/addons/csi',
  'e2e/kube/sample-apiserver',
  'e2e/kube/workloads',
  'e2e/machines/host-checks',
  'e2e/pods/devices/',
  'e2e/pods/extension-server',
  'e2e/pods/operator',
  'e2e/store/python-client',
  'e2e/kube/generated-types',
  'e2e/package/install',
  'e2e/package/release',
  'e2e/package/release-own-node',
  'e2e/package/audit',
  'e2e/twin/network/',
  'e2e/twin/store/',
  'e2e/stories/twin-run',
]

/** These load every core or measure the machine, so nothing runs beside them. */
export const ALONE = [
  'e2e/bench/api',
  'e2e/bench/command',
  'e2e/bench/large',
  'soak/bench/compare',
  'soak/bench/go',
  'soak/bench/kubernetes',
  'soak/bench/overload',
  'e2e/addons/federation',
  'e2e/store/full-device',
  'e2e/twin/store/overload',
  // Its bursts must cause no election, and do where a member gets a tenth of a core.
  'e2e/twin/store/limits',
  // These compare how long members take to start, or hold short leases over slow links.
  'e2e/twin/network/',
  'e2e/twin/store/membership',
  'e2e/twin/store/raft',
  'e2e/chaos/chaos',
  'e2e/chaos/machines/faults',
  'e2e/chaos/soak',
  // Its clients hold leases of 5 s through a cut-over, which takes 6 s on a busy host.
  'e2e/move/kills',
]

/**
 * With `TEST_NO_SKIPS=1`, as in CI, a skipped test fails, unless its file and TAP line are here.
 */
export const ALLOWED_SKIPS = [
  {
    file: 'e2e/package/audit',
    line: /NOT AUDITED/,
    reason: 'A mirror of the npm registry may refuse audits.',
  },
  {
    file: 'e2e/pods/network-policies',
    line: /pods have no IPv6 here/,
    reason: 'The kernel decides whether a new link gets an IPv6 address.',
  },
]
