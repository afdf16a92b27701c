import t from 'tap'
import { builtInKinds } from '../../../../src/kube/api/kinds.ts'
import { definitionChangeProblems } from '../../../../src/kube/apiserver/crd/definition-changes.ts'
import { withLastSources } from '../../../../src/kube/apiserver/registry/claim-sources.ts'
import { validate } from '../../../../src/kube/apiserver/validation/validate.ts'
import { edited } from '../../differential/steps.ts'

void t.test(
  'a claim that was stored with only a dataSource keeps its spec in an update',
  async (t) => {
    for (const kind of ['PersistentVolumeClaim', 'Backup']) {
      const live = { spec: { dataSource: { apiGroup: null, kind, name: 'b' } } }
      t.strictSame(withLastSources(structuredClone(live), live), live, kind)
    }
  },
)

void t.test('a stored ClusterRoleBinding to a Role can still change its subjects', async (t) => {
  const kind = builtInKinds().find((one) => one.kind === 'ClusterRoleBinding')
  if (kind === undefined) throw new Error('the kind is not served')
  const apiGroup = 'rbac.authorization.k8s.io'
  const live = { metadata: { name: 'a' }, roleRef: { apiGroup, kind: 'Role', name: 'b' } }
  const next = edited(live, { subjects: [{ apiGroup, kind: 'User', name: 'jane' }] })
  t.match(validate(kind, next, undefined), [{ field: 'roleRef.kind' }])
  t.strictSame(validate(kind, next, live), [])
})

void t.test(
  'a stored definition whose schema is not structural can get a new version',
  async (t) => {
    const version = (name: string, size: object) => {
      return { name, schema: { openAPIV3Schema: { type: 'object', properties: { size } } } }
    }
    const old = version('v1', { type: 'string', oneOf: [{ type: 'string' }] })
    const live = edited({}, { 'spec.versions': [old] })
    const next = edited(live, { 'spec.versions.1': version('v2', { type: 'string' }) })
    t.match(definitionChangeProblems(next, undefined), [{ message: /to be structural/ }])
    t.strictSame(definitionChangeProblems(next, live), [])
  },
)
