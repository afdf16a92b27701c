import type { Test } from 'tap'
import { inMemoryTransport } from '../../../../src/kube/apiserver/index.ts'
import { ADMIN, Caller } from '../../differential/caller.ts'
import { readRecording } from '../../differential/recording.ts'
import { startApi } from '../../../harness/api/api.ts'
import { linesOf, type Cases, type Line } from './stage.ts'

/** Runs cases on Keelson's API server, and expects the answers that kube-apiserver gave. */
export async function replay(t: Test, cases: Cases, recording: string): Promise<void> {
  const { server } = await startApi(t)
  const callerFor = async (name: string, groups: readonly string[]): Promise<Caller> =>
    new Caller(inMemoryTransport(server, { name, groups }))
  const admin = await callerFor(ADMIN.name, ADMIN.groups)
  // kube-apiserver has no such binding, so here it must name no subject.
  const name = 'keelson:node-network'
  const roleRef = { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name }
  const bindings = '/apis/rbac.authorization.k8s.io/v1/clusterrolebindings'
  await admin.must('POST', bindings, { metadata: { name }, roleRef })
  // A list waits until the cache is current.
  const settle = async (): Promise<void> => {
    await admin.must('GET', '/api/v1/nodes')
  }
  const lines = await linesOf(cases, { admin, callerFor, settle })
  const recorded = new Map(readRecording<Line>(recording))
  t.equal(lines.length, recorded.size, 'the recording has every case')
  for (const [title, answer] of lines) t.strictSame(answer, recorded.get(title), title)
}
