import { seededRandom } from '../../../../src/base/index.ts'
import { defaultPolicy } from '../../../../src/kube/api/rbac/default-roles/default-policy.ts'
import { collectionPath } from '../../../../src/kube/client/kube-client.ts'
import type { Oracle } from '../../differential/oracle.ts'
import { MERGE, RBAC, type Case } from './cases.ts'
import { CHOSEN_CASES, CHOSEN_POLICY } from './chosen-cases.ts'
import { RandomCases } from './random-cases.ts'
import { randomPolicy } from './random-policy.ts'

export const SEED = 25
export const MATRIX = 'test/kube/apiserver/authz/matrix.jsonl'

/** A case's title and its outcome. */
export type Line = readonly [title: string, outcome: unknown]

/**
 * Stores a generated policy in a server that has the default roles, waits for `settle`, and asks
 * it all cases.
 */
export async function runMatrix(
  { admin, callerFor }: Pick<Oracle, 'admin' | 'callerFor'>,
  settle: () => Promise<void> = async () => {},
): Promise<readonly Line[]> {
  const random = seededRandom(SEED)
  const policy = [...randomPolicy(random), ...CHOSEN_POLICY]
  for (const name of ['red', 'blue']) {
    await admin.must('POST', '/api/v1/namespaces', { metadata: { name } })
  }
  for (const { resource, object } of policy) {
    await admin.must('POST', collectionPath(resource, object.metadata), object)
  }
  // No controller aggregates these.
  for (const { metadata, rules, aggregationRule } of defaultPolicy().map((one) => one.object)) {
    if (aggregationRule === undefined) continue
    await admin.must('PATCH', `${RBAC}/clusterroles/${metadata.name}`, { rules }, MERGE)
  }
  await settle()
  // kube-apiserver lacks Keelson's own roles, and a new one must not change the cases.
  const shared = defaultPolicy().filter(
    ({ object }) => !object.metadata.name.startsWith('keelson:'),
  )
  const generator = new RandomCases(random, [...shared, ...policy])
  const cases = [
    ...times(2000, () => generator.review()),
    ...times(500, () => generator.request()),
    ...times(200, () => generator.grant()),
    ...times(20, () => generator.rulesReview()),
    ...CHOSEN_CASES,
  ]
  const lines: Line[] = []
  for (const { title, user, method, path, body, headers, outcome } of cases) {
    const caller = user === undefined ? admin : await callerFor(user.name, user.groups)
    lines.push([title, outcome(await caller.call(method, path, body, headers))])
  }
  return lines
}

function times(count: number, make: () => Case): readonly Case[] {
  return Array.from({ length: count }, make)
}
