// The self-test on two machines, of which one has a fault.
import { test } from 'tap'
import { DISK_FLAGS, startHosts } from '../../harness/machines.ts'
import { needsNodes } from '../../harness/nodes.ts'
import { until } from '../../harness/until.ts'
import type { HealthFinding } from '../../../src/base/health/finding.ts'

const NO_NODE_PORTS = `apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: {name: no-node-ports}
spec:
  matchConstraints:
    resourceRules:
      - {apiGroups: [''], apiVersions: [v1], operations: [CREATE], resources: [services]}
  validations: [{expression: "object.spec.type != 'NodePort'", message: node ports are banned}]
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: {name: no-node-ports}
spec: {policyName: no-node-ports, validationActions: [Deny]}`

void test('the self-test names a fault of a node', await needsNodes(), async (t) => {
  const addHost = await startHosts(t)
  const [server, guarded] = await Promise.all([addHost('server'), addHost('guarded')])
  await server.keelson('init', '--install', '--addons=dns', ...DISK_FLAGS)
  const [line = ''] = /join .*/.exec(await server.keelson('token', 'create')) ?? []
  await guarded.keelson(...line.split(' '), '--install', ...DISK_FLAGS)
  const selfTest = async (): Promise<Record<string, HealthFinding>> => {
    const { findings } = JSON.parse(await server.keelsonOutput('doctor', '--try', '--output=json'))
    // The first finding of each check counts.
    return Object.fromEntries(findings.toReversed().map((one: HealthFinding) => [one.check, one]))
  }

  await guarded.shell(`nft 'add table ip guard
    add chain ip guard forward { type filter hook forward priority 0; }
    add rule ip guard forward ip saddr ${server.machine.ip} drop'`)
  t.match(
    await selfTest(),
    { service: { level: 'ok' }, nodeport: { level: 'failure', message: 'node server fails' } },
    'a firewall that forwards only the packets of pods fails that check',
  )

  await server.kubectl('apply -f -', NO_NODE_PORTS)
  const create = 'create service nodeport probe --tcp=80 --dry-run=server -n=default'
  await until('the policy is in force', async () =>
    (await server.kubectl(create).catch(String)).includes('banned'),
  )
  t.match(
    await selfTest(),
    { service: { level: 'ok' }, nodeport: { level: 'warning' }, policy: { level: 'ok' } },
    'a policy against node ports skips only that check',
  )

  await guarded.cutPower()
  t.match(
    await selfTest(),
    { pods: { level: 'failure', message: /node guarded fails.*no longer Ready/ } },
    'the self-test stops waiting for a node that has just died',
  )
})
