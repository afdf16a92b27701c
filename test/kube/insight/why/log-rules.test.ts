// Each row of the table of log rules has a line from a real program. Here a pod logs that line.
import { test } from 'tap'
import { LOG_RULES, type LogSymptom } from '../../../../src/kube/insight/why/inside/log-rules.ts'
import { ReplicaSet } from '../../../../src/kube/api/generated/apps.ts'
import { ConfigMap, Event, Pod, Service } from '../../../../src/kube/api/generated/core.ts'
import { EndpointSlice } from '../../../../src/kube/api/generated/discovery.ts'
import { Ingress } from '../../../../src/kube/api/generated/networking.ts'
import { app, CRASHING, ownedBy, READY, why } from './app.ts'
import { ago, stored, type Stored } from './client.ts'

/** The objects that fit a symptom, and what the answer then has as its code or in its summary. */
type Situation = readonly [objects: readonly Stored[], answer: RegExp]

const CLAIM = { name: 'data', persistentVolumeClaim: { claimName: 'data' } }
const CONFIG = { name: 'data', configMap: { name: 'app' } }
const withVariable = (name: string, value: string) => app({ container: { env: [{ name, value }] } })
const ready = app({ status: READY })
const client = app({ status: { ...CRASHING, podIP: '10.1.0.2' } })

function mounting(mountPath: string, volume: object = CLAIM, more: object = {}) {
  const container = { volumeMounts: [{ name: 'data', mountPath }] }
  return app({ container, more: { volumes: [volume], ...more } })
}

/** A ready pod of the Deployment's previous revision. */
function oldPod() {
  const spec = { containers: [{ name: 'main' }], volumes: [CLAIM] }
  return [
    stored(Pod, 'web-0-a', { spec, status: READY }, ownedBy('ReplicaSet', 'web-0')),
    stored(ReplicaSet, 'web-0', { spec: { template: { spec } } }, ownedBy('Deployment', 'web')),
  ]
}

function database(name: string, value: string) {
  const spec = { containers: [{ name: 'postgres', env: [{ name, value }] }] }
  return stored(Pod, 'db', { spec, status: READY })
}

/** A container that its liveness probe on port 80 has killed. */
function killedByProbe() {
  const involvedObject = { uid: 'web-1-a', fieldPath: 'spec.containers{main}' }
  const events = [
    'Liveness probe failed: connection refused',
    'Container main failed liveness probe',
  ]
  return [
    ...app({ container: { livenessProbe: { tcpSocket: { port: 80 } } } }),
    ...events.map((message) =>
      stored(Event, message, { involvedObject, message, lastTimestamp: ago(6) }),
    ),
  ]
}

/** An Ingress that sends /api to a ready pod. */
function routed() {
  const backend = { service: { name: 'web', port: { number: 80 } } }
  const rules = [{ http: { paths: [{ path: '/api', backend }] } }]
  const ports = [{ name: 'http', port: 80, targetPort: 80, protocol: 'TCP' }]
  const endpoints = [{ addresses: ['10.1.0.2'], conditions: { ready: true } }]
  const spec = { nodeName: 'n1', containers: [{ name: 'main' }] }
  return [
    stored(Ingress, 'web', {
      spec: { rules },
      status: { loadBalancer: { ingress: [{ ip: '192.0.2.1' }] } },
    }),
    stored(Service, 'web', { spec: { selector: { app: 'web' }, ports } }),
    stored(
      EndpointSlice,
      'web',
      { addressType: 'IPv4', ports, endpoints },
      { labels: { 'kubernetes.io/service-name': 'web' } },
    ),
    stored(Pod, 'web', { spec, status: READY }, { labels: { app: 'web' } }),
  ]
}

const INITIALIZING = {
  phase: 'Pending',
  initContainerStatuses: [{ name: 'seed', state: { running: { startedAt: ago(600) } } }],
}

const SITUATIONS: Readonly<Record<LogSymptom, Situation>> = {
  lookupFailed: [withVariable('DB_HOST', 'db'), /^ServiceMissing/],
  connectFailed: [ready, /^LogsErrors/],
  waiting: [withVariable('DB_HOST', 'db'), /^ServiceMissing/],
  networkTrouble: [
    [
      ...app({
        container: { env: [{ name: 'DB_HOST', value: 'db' }] },
        status: { ...CRASHING, podIP: '10.1.0.2' },
      }),
      stored(Service, 'cache', {
        spec: { clusterIP: '10.42.38.79', clusterIPs: ['10.42.38.79'], ports: [] },
      }),
    ],
    /^(ConnectsToItself|ServicePortMissing|ServiceMissing)/,
  ],
  serverNamed: [client, /connects to localhost:6379/],
  dockerResolver: [app(), /^ClusterDnsUnused/],
  listening: [killedByProbe(), /the program listens on 8000/],
  portTaken: [app({ more: { hostNetwork: true } }), /^PortTaken/],
  portDenied: [ready, /may not bind a port below 1024/],
  requestAnswered: [routed(), /^IngressPathWrong/],
  // Without this row, the missing file would make the mount a finding.
  badRequest: [
    app({
      container: { volumeMounts: [{ name: 'data', mountPath: '/srv' }] },
      more: { volumes: [{ name: 'data', emptyDir: {} }] },
      status: READY,
    }),
    /^none/,
  ],
  notLeader: [[...app(), ...oldPod()], /^RolloutBlocked/],
  apiRefused: [
    app({ namespace: 'default', more: { serviceAccountName: 'cleanup-operator' } }),
    /may not list pods in the namespace default/,
  ],
  jobMissing: [app(), /waits for the Job migrate/],
  loginRefused: [
    [
      ...withVariable('DB_PASSWORD', 'a'),
      database('POSTGRES_PASSWORD', 'b'),
      database('MYSQL_ROOT_PASSWORD', 'b'),
    ],
    /^LoginRefused/,
  ],
  nameHasNewline: [
    app({ container: { envFrom: [{ secretRef: { name: 'db' } }] } }),
    /^SecretHasNewline/,
  ],
  databaseMissing: [[...app(), database('POSTGRES_DB', 'shop')], /uses the database (app|root)/],
  tableMissing: [ready, /^LogsErrors/],
  directoryNotEmpty: [mounting('/srv/data'), /^DataDirectoryNotEmpty/],
  directoryTooOpen: [
    mounting('/', CLAIM, { securityContext: { fsGroup: 70 } }),
    /fsGroup 70 makes/,
  ],
  rootRefused: [app({ container: { command: ['postgres'] } }), /replaces the image's entrypoint/],
  fileLocked: [[...mounting('/data'), ...oldPod()], /^RolloutBlocked/],
  readOnly: [
    app({ container: { securityContext: { readOnlyRootFilesystem: true } } }),
    /^ReadOnly/,
  ],
  noTempDirectory: [
    app({ container: { securityContext: { readOnlyRootFilesystem: true } } }),
    /^ReadOnly/,
  ],
  fileTooOpen: [mounting('/srv', CONFIG), /other users can read it/],
  fileDenied: [mounting('/srv'), /^PermissionDenied/],
  fileMissing: [mounting('/', CONFIG), /^MountHidesFile/],
  fileIsDirectory: [mounting('/srv/app', CONFIG), /without a subPath/],
  exhausted: [ready, /^LogsErrors/],
  windowsLineEnd: [
    [...mounting('/srv', CONFIG), stored(ConfigMap, 'app', { data: { 'run.sh': 'set -e\r\n' } })],
    /Windows line endings/,
  ],
  wrongFormat: [app(), /^ImagePlatformWrong/],
  programMissing: [app(), /runs pg_isready, which is not on the PATH/],
  childDied: [
    app({ more: { initContainers: [{ name: 'seed' }] }, status: INITIALIZING }),
    /seed has died/,
  ],
  flagUnknown: [app({ container: { args: ['--colour'] } }), /^ArgumentsWrong/],
  urlAsNumber: [
    [...app(), stored(Service, 'redis', { spec: { clusterIP: '10.0.0.9' } })],
    /^ServiceLinkClash/,
  ],
  variableAsText: [withVariable('FILE', '${DIR}/image-file'), /^VariableUnexpanded/],
  valueInvalid: [withVariable('PORT', '"8080"'), /^VariableWrong/],
  variableUnset: [app(), /^VariableMissing/],
}

for (const { symptom, pattern, sample, origin } of LOG_RULES) {
  void test(`why reads ${pattern.source} in a real log line as ${symptom}`, async (t) => {
    t.match(sample, pattern, origin)
    const [objects, answer] = SITUATIONS[symptom]
    const { code = 'none', summary, fix } = await why(objects, sample)
    t.match(`${code}: ${summary}`, answer)
    t.equal(fix, undefined, 'a log alone leads to no fix')
    if (symptom === 'badRequest') return
    const control = await why(objects, 'ERROR boom')
    t.notMatch(`${control.code}: ${control.summary}`, answer, 'the objects alone do not give it')
  })
}

void test('why reports a ready pod that logs an outage', async (t) => {
  for (const [log, code] of [
    ['java.lang.OutOfMemoryError: Java heap space', 'LogsErrors'],
    ['ERROR 1040 (HY000): Too many connections', 'LogsErrors'],
    ["ERROR 1049 (42000): Unknown database 'shop'", 'LogsErrors'],
    ["ERROR 1146 (42S02): Table 'shop.carts' doesn't exist", 'LogsErrors'],
    ['psycopg2.pool.PoolError: connection pool exhausted', 'LogsErrors'],
    ["urllib3.exceptions.NameResolutionError: Failed to resolve 'db'", 'ServiceMissing'],
  ] as const) {
    t.match(await why(ready, log), { verdict: 'finding', code }, log)
  }
})

void test("why compares MySQL's unknown database with the server's variable", async (t) => {
  const objects = [...ready, database('MYSQL_DATABASE', 'store')]
  const { summary } = await why(objects, "ERROR 1049 (42000): Unknown database 'shop'")
  t.match(summary, /uses the database shop, but pod\/db is configured with store/)
})
