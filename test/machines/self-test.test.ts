import { test } from 'tap'
import { neighbourOf } from '../../src/machines/doctor/self-test/prove.ts'
import { PROOF_IMAGE } from '../../src/machines/doctor/self-test/request.ts'

function node(name: string) {
  const status = { conditions: [{ type: 'Ready', status: 'True' }], allocatable: { pods: '1' } }
  return { metadata: { name, annotations: { [PROOF_IMAGE]: 'pause' } }, status } as never
}

function podOn(nodeName: string, phase = 'Running') {
  return { metadata: {}, spec: { nodeName }, status: { phase } } as never
}

void test("a new machine's self-test does not pick a full node as its neighbour", async (t) => {
  const [own, a, b] = [node('own'), node('a'), node('b')]
  t.equal(neighbourOf(own, [own, a, b], [podOn('a', 'Succeeded')]), a)
  t.equal(neighbourOf(own, [own, a, b], [podOn('a')]), b)
  t.equal(neighbourOf(own, [own, a, b], [podOn('a'), podOn('b')]), own)
})
