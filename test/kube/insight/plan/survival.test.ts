import { test } from 'tap'
import { survivalOf } from '../../../../src/kube/insight/plan/survival/judge.ts'

const conditions = [{ type: 'Ready', status: 'True' }]
const status = { phase: 'Running', conditions, allocatable: { pods: '9', cpu: '4' } }

function object(kind: string, name: string, spec = {}, more = {}) {
  const metadata = { name, uid: name, resourceVersion: '1', creationTimestamp: '', ...more }
  return { apiVersion: 'v1', kind, metadata, spec, status }
}

/** A workload with a pod on each of these nodes, which asks for half of a node. */
function workload(name: string, nodes: readonly string[], priority = 0) {
  const owner = { kind: 'ReplicationController', name, uid: name, controller: true }
  const owned = { namespace: 'shop', ownerReferences: [owner] }
  const containers = [{ image: 'web:1', resources: { requests: { cpu: '2' } } }]
  const pods = nodes.map((nodeName) =>
    object('Pod', `${name}-${nodeName}`, { nodeName, containers, priority }, owned),
  )
  return [object(owner.kind, name, {}, { namespace: 'shop' }), ...pods]
}

function lossOfA(...workloads: readonly ReturnType<typeof workload>[]) {
  const objects = [object('Node', 'a'), object('Node', 'b'), ...workloads.flat()]
  return survivalOf(objects, { votes: [] }).needed.find(({ name }) => name === 'a')
}

void test('a machine loss counts as a lasting outage unless all its pods fit elsewhere together', async (t) => {
  const web = workload('web', ['a'])
  const db = workload('db', ['a'])
  t.match(lossOfA(web, db), { isLasting: false })
  t.match(lossOfA(web, db, workload('mail', ['b'])), { isLasting: true, reasons: [/no room/] })
  const spread = workload('spread', ['a', 'b'])
  t.match(lossOfA(web, spread), { isLasting: true }, 'a pod that is not missed takes room too')
  t.match(lossOfA(workload('web', ['a'], 1), spread), { isLasting: false }, 'unless it comes later')
})
