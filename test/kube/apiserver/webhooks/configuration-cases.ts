import { textIn } from '../../../../src/kube/api/json.ts'
import { allow } from './hook-server.ts'
import { binding, policy } from './objects.ts'
import { BINDINGS, POLICIES, REGISTRATION, rule, type Cases } from './scene.ts'

const RBAC = '/apis/rbac.authorization.k8s.io/v1'
const VALID = { validations: [{ expression: 'true' }] }

function condition(
  expression: string,
  name = 'c',
): { matchConditions: { name: string; expression: string }[] } {
  return { matchConditions: [{ name, expression }] }
}

const WEBHOOKS = {
  'an unknown name': condition('unknown == 1'),
  params: condition('params == null'),
  'no bool': condition("'text'"),
  blank: condition(' '),
  'a bad name': condition('true', 'a b'),
  'covered resources': { rules: [rule('pods/* pods/exec */status nodes/status')] },
  'all resources and one': { rules: [rule('* pods')] },
  'an empty resource': { rules: [rule('pods ')] },
}

const POLICY_SPECS = {
  nothing: { matchConstraints: null },
  'no rules': { ...VALID, matchConstraints: {} },
  'no bool': { validations: [{ expression: '1' }] },
  'no expression': { validations: [{ message: 'a\nb', reason: 'Other' }] },
  'params without a kind': { validations: [{ expression: 'params == null' }] },
  'an unknown variable': { validations: [{ expression: 'variables.a == 1' }] },
  'a later variable': {
    ...VALID,
    variables: [
      { name: 'a', expression: 'variables.b' },
      { name: 'b', expression: '1' },
    ],
  },
  'a reserved word': { ...VALID, variables: [{ name: 'namespace', expression: '1' }] },
  'a number as message': { validations: [{ expression: 'true', messageExpression: '1' }] },
  'a number as annotation': { auditAnnotations: [{ key: 'a', valueExpression: '1' }] },
  'a repeated annotation': {
    auditAnnotations: ['a', 'a'].map((key) => ({ key, valueExpression: 'null' })),
  },
  'a broken condition': { ...VALID, ...condition('1') },
  'an empty paramKind': { ...VALID, paramKind: {} },
}

const BINDING_SPECS = {
  'no action': { validationActions: [] },
  'Deny and Warn': { validationActions: ['Deny', 'Warn'] },
  'a repeated action': { validationActions: ['Audit', 'Audit'] },
  'an empty paramRef': { paramRef: {} },
  'a name and a selector': {
    paramRef: { name: 'a', selector: {}, parameterNotFoundAction: 'Deny' },
  },
}

/** The validation of webhook configurations, policies and bindings. */
export const CONFIGURATION_CASES: Cases = {
  async 'invalid configurations are refused'(scene) {
    for (const [step, more] of Object.entries(WEBHOOKS)) {
      const configuration = { metadata: { name: 'a' }, webhooks: [scene.hook('a', allow, more)] }
      const path = `${REGISTRATION}/mutatingwebhookconfigurations`
      await scene.observe(`webhook: ${step}`, 'POST', path, configuration)
    }
    for (const [step, spec] of Object.entries(POLICY_SPECS)) {
      await scene.observe(`policy: ${step}`, 'POST', POLICIES, policy('a', spec))
    }
    for (const [step, spec] of Object.entries(BINDING_SPECS)) {
      await scene.observe(`binding: ${step}`, 'POST', BINDINGS, binding('a', 'a', spec))
    }
    // The two parsers word a syntax error differently.
    const broken = policy('a', { validations: [{ expression: 'a ==' }] })
    const { code, text } = await scene.stage.admin.call('POST', POLICIES, broken)
    scene.note('policy: a syntax error', [code, text.includes('compilation failed')])
  },

  async 'the writer must be allowed to read the parameters'(scene) {
    const metadata = { name: 'tenant' }
    const rules = [
      { apiGroups: ['admissionregistration.k8s.io'], resources: ['*'], verbs: ['*'] },
      { apiGroups: [''], resources: ['configmaps'], verbs: ['get'], resourceNames: ['open'] },
    ]
    await scene.create(`${RBAC}/clusterroles`, { metadata, rules })
    const roleRef = { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name: 'tenant' }
    const subjects = [{ kind: 'User', name: 'tenant' }]
    await scene.create(`${RBAC}/clusterrolebindings`, { metadata, roleRef, subjects })
    const spec = { ...VALID, paramKind: { apiVersion: 'v1', kind: 'ConfigMap' } }
    await scene.create(POLICIES, policy('maps', spec))
    const tenant = await scene.stage.callerFor('tenant')
    const write = async (
      step: string,
      method: string,
      path: string,
      body: object,
    ): Promise<void> => {
      const type = method === 'PATCH' ? { 'content-type': 'application/merge-patch+json' } : {}
      const { code, body: status } = await tenant.call(method, path, body, type)
      // The text shows the user, whose extras depend on how it has authenticated.
      scene.note(step, [code, textIn(status, 'message').replace(/map\[.*\]\}/, 'map[]}')])
    }
    const bound = (policyName: string, paramRef: object): object =>
      binding('a', policyName, { paramRef: { ...paramRef, parameterNotFoundAction: 'Allow' } })
    await write('a paramKind', 'POST', POLICIES, policy('own', spec))
    await write('the same paramKind', 'PATCH', `${POLICIES}/maps`, {
      spec: { failurePolicy: 'Ignore' },
    })
    await write('a hidden object', 'POST', BINDINGS, bound('maps', { name: 'hidden' }))
    await write('a selector', 'POST', BINDINGS, bound('maps', { selector: {} }))
    await write('a missing policy', 'POST', BINDINGS, bound('later', { name: 'open' }))
    await write('a readable object', 'POST', BINDINGS, bound('maps', { name: 'open' }))
    await write('another object', 'PATCH', `${BINDINGS}/a`, {
      spec: { paramRef: { name: 'hidden' } },
    })
    await write('another policy', 'PATCH', `${BINDINGS}/a`, { spec: { policyName: 'later' } })
  },
}
