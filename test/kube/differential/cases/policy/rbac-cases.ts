import { each, type Cases, type Edits, type stepsFor } from '../../steps.ts'

type Steps = ReturnType<typeof stepsFor>

export const GROUP = 'rbac.authorization.k8s.io'
export const RULE = { apiGroups: [''], resources: ['pods'], verbs: ['get'] }

/** A binding of the ClusterRole `view`. */
export function binding(kind: string) {
  const roleRef = { apiGroup: GROUP, kind: 'ClusterRole', name: 'view' }
  return { apiVersion: `${GROUP}/v1`, kind, roleRef, subjects: [{ kind: 'User', name: 'jane' }] }
}

/** The rules of a Role or ClusterRole. */
export function ruleCases({ create, jsonPatch, strategic }: Steps): Cases {
  return {
    ...each((rule: Edits) => create({ rules: [rule] }), {
      'allows everything': { apiGroups: ['*'], resources: ['*'], verbs: ['*'] },
      'names objects and subresources': { ...RULE, resources: ['pods/log'], resourceNames: ['a'] },
      'has an unknown verb': { ...RULE, verbs: ['read'] },
      'has no verbs': { ...RULE, verbs: [] },
      'has no groups': { ...RULE, apiGroups: undefined },
      'has no resources': { ...RULE, resources: undefined },
      'has an empty rule': {},
      'allows a URL': { nonResourceURLs: ['/metrics'], verbs: ['get'] },
      'mixes URLs and resources': { ...RULE, nonResourceURLs: ['/metrics'] },
    }),
    'has no rules': create({ rules: undefined }),
    'has an empty list of rules': create({ rules: [] }),
    'has a name with colons': create({ 'metadata.name': 'team:$id:reader' }),
    'has a name with a slash': create({ 'metadata.name': 'team/reader' }),
    'gets one more rule': [create(), jsonPatch([{ op: 'add', path: '/rules/-', value: RULE }])],
    'has its rules patched': [create(), strategic({ rules: [{ ...RULE, verbs: ['list'] }] })],
  }
}

/** The role and the subjects of a RoleBinding or ClusterRoleBinding. */
export function bindingCases({ create, merge }: Steps): Cases {
  const account = { kind: 'ServiceAccount', name: 'builder', namespace: 'default' }
  return {
    ...each((subject: Edits) => create({ subjects: [subject] }), {
      'binds a group': { kind: 'Group', name: 'system:serviceaccounts:ci' },
      'binds an account': account,
      'binds an account without a namespace': { ...account, namespace: undefined },
      'binds an account with the RBAC group': { ...account, apiGroup: GROUP },
      'binds an account by its user name': { ...account, name: 'system:serviceaccount:a:b' },
      'binds a user of another API group': { kind: 'User', name: 'jane', apiGroup: 'v1' },
      'binds a subject of an unknown kind': { kind: 'user', name: 'jane' },
      'binds a subject without a kind': { name: 'jane' },
      'binds a subject without a name': { kind: 'User' },
    }),
    ...each(create, {
      'binds nobody': { subjects: undefined },
      'has no roleRef': { roleRef: undefined },
      'refers to a Role': { 'roleRef.kind': 'Role' },
      'refers to a missing role': { 'roleRef.name': 'missing' },
      'refers to a role without its group': { 'roleRef.apiGroup': undefined },
      'refers to a role with a version': { 'roleRef.apiGroup': `${GROUP}/v1` },
      'refers to a role with a slash': { 'roleRef.name': 'clusterrole/view' },
    }),
    'changes its role': [create(), merge({ 'roleRef.name': 'edit' })],
  }
}
