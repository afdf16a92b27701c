import { binding, definition, DEPLOYMENT, policy } from './objects.ts'
import { BINDINGS, DEFINITIONS, POLICIES, rule, type Cases, type Scene } from './scene.ts'

/** Binds each policy to the objects whose label `policy` has its name. */
async function bindEach(
  scene: Scene,
  entries: Readonly<Record<string, readonly [policy: object, binding?: object]>>,
): Promise<readonly string[]> {
  const { admin, settle } = scene.stage
  for (const [name, [spec, bound]] of Object.entries(entries)) {
    const objectSelector = { matchLabels: { policy: name } }
    const matchConstraints = { resourceRules: [rule('configmaps namespaces')], objectSelector }
    await admin.must('POST', POLICIES, policy(name, { matchConstraints, ...spec }))
    await admin.must('POST', BINDINGS, binding(name, name, bound))
  }
  await settle()
  return Object.keys(entries)
}

function checks(...expressions: readonly string[]): object {
  return { validations: expressions.map((expression) => ({ expression })) }
}

function refusing(more: object): object {
  return { validations: [{ expression: 'false', ...more }] }
}

const IGNORE = { failurePolicy: 'Ignore' }
const BROKEN = "object.data.missing == 'a'"
const CONFIG_MAPS = { apiVersion: 'v1', kind: 'ConfigMap' }
const LIMITED = {
  paramKind: CONFIG_MAPS,
  validations: [
    {
      expression: 'params == null || int(object.data.a) <= int(params.data.max)',
      messageExpression: "'over ' + params.data.max + ' of ' + params.metadata.name",
    },
  ],
}

function reference(paramRef: object, parameterNotFoundAction = 'Deny'): object {
  return { paramRef: { ...paramRef, parameterNotFoundAction } }
}

/** ValidatingAdmissionPolicies and their bindings. */
export const POLICY_CASES: Cases = {
  async 'a policy judges by CEL, with variables'(scene) {
    const spec = {
      matchConstraints: { resourceRules: [rule('deployments deployments/scale', '*')] },
      matchConditions: [{ name: 'written', expression: "request.operation != 'DELETE'" }],
      variables: [
        { name: 'replicas', expression: 'object.spec.replicas' },
        { name: 'isOdd', expression: 'variables.replicas % 2 == 1' },
        { name: 'unused', expression: BROKEN },
      ],
      validations: [
        { expression: 'variables.replicas > 1', message: 'too few' },
        {
          expression: 'variables.isOdd',
          messageExpression: "string(variables.replicas) + ' is even'",
        },
        { expression: 'oldObject == null || oldObject.spec.replicas <= variables.replicas' },
      ],
    }
    await scene.create(POLICIES, policy('odd', spec))
    const create = (replicas: number): Promise<unknown> => {
      const object = { ...DEPLOYMENT, spec: { ...(DEPLOYMENT['spec'] as object), replicas } }
      return scene.observe(`${replicas} replicas`, 'POST', 'apps/v1:deployments?dryRun=All', object)
    }
    await create(1)
    await scene.create(BINDINGS, binding('everywhere', 'odd'))
    for (const replicas of [1, 4]) await create(replicas)
    const five = { ...DEPLOYMENT, spec: { ...(DEPLOYMENT['spec'] as object), replicas: 5 } }
    await scene.stage.admin.must('POST', scene.path('apps/v1:deployments'), five)
    await scene.observe('shrink', 'PATCH', 'apps/v1:deployments/a/scale', { spec: { replicas: 3 } })
    await scene.observe('delete', 'DELETE', 'apps/v1:deployments/a')
  },

  async 'messages, reasons, errors and actions of policies'(scene) {
    const annotations = (...values: readonly string[]): object => ({
      auditAnnotations: values.map((valueExpression, at) => ({ key: `k${at}`, valueExpression })),
    })
    const names = await bindEach(scene, {
      forbidden: [refusing({ reason: 'Forbidden', message: ' padded ' })],
      large: [refusing({ reason: 'RequestEntityTooLarge' })],
      'broken-message': [
        refusing({ messageExpression: 'string(object.data.missing)', message: 'plain' }),
      ],
      'two-lines': [refusing({ messageExpression: "'a\\nb'" })],
      error: [checks('true', BROKEN)],
      ignored: [{ ...checks(BROKEN), ...IGNORE }],
      'ignored-and-false': [{ ...checks(BROKEN, '1 > 2'), ...IGNORE }],
      variable: [{ variables: [{ name: 'v', expression: BROKEN }], ...checks('variables.v') }],
      condition: [{ matchConditions: [{ name: 'c', expression: BROKEN }], ...checks('true') }],
      warn: [checks('1 > 2', 'true', '2 > 3'), { validationActions: ['Warn', 'Audit'] }],
      'warn-error': [checks(BROKEN), { validationActions: ['Warn'] }],
      audit: [checks('true', 'false'), { validationActions: ['Deny', 'Audit'] }],
      annotated: [annotations("'a is ' + string(object.data.a)", 'null', "' '")],
      'annotation-error': [
        annotations('string(object.data.missing)'),
        { validationActions: ['Audit'] },
      ],
      namespace: [
        refusing({
          messageExpression:
            "namespaceObject.metadata.name + ' is ' + namespaceObject.status.phase",
        }),
      ],
      request: [
        refusing({
          messageExpression:
            '[request.kind.kind, request.resource.resource, request.name, ' +
            "string(request.dryRun), string(request.options.kind)].join(' ')",
        }),
      ],
      authorizer: [
        checks(
          "authorizer.group('').resource('pods').check('get').allowed()",
          "authorizer.serviceAccount('a', 'b').group('').resource('pods').check('get').allowed()",
        ),
      ],
      excluded: [checks('false'), { matchResources: { excludeResourceRules: [rule('*')] } }],
      named: [
        checks('false'),
        { matchResources: { resourceRules: [rule('*', '*', { resourceNames: ['x'] })] } },
      ],
      elsewhere: [
        checks('false'),
        { matchResources: { namespaceSelector: { matchLabels: { a: 'b' } } } },
      ],
    })
    for (const name of names) await scene.configMap(name, { labels: { policy: name } })
    await scene.configMap('the name of a rule', { name: 'x', labels: { policy: 'named' } })
  },

  async 'costly policies are stopped'(scene) {
    const square = "object.data.all(a, object.data.all(b, a != '' && b != ''))"
    await bindEach(scene, {
      one: [checks(`object.data.all(c, ${square})`)],
      many: [
        checks(
          ...Array.from({ length: 40 }, () => "!object.data.text.matches('x'+object.data.pattern)"),
        ),
      ],
    })
    const entries = Array.from({ length: 100 }, (_, at) => [`k${at}`, ''])
    await scene.configMap('one call', { labels: { policy: 'one' } }, Object.fromEntries(entries))
    const data = { text: 'a'.repeat(50_000), pattern: 'b'.repeat(400) }
    await scene.configMap('the budget', { labels: { policy: 'many' } }, data)
  },

  async 'bindings select the parameters of policies'(scene) {
    const limit = (name: string, max: string): object => {
      return { metadata: { name, labels: { limit: 'yes' } }, data: { max } }
    }
    const { admin } = scene.stage
    await admin.must('POST', scene.path('configmaps'), limit('high', '9'))
    await admin.must('POST', scene.path('configmaps'), limit('low', '2'))
    await admin.must('POST', '/api/v1/namespaces/default/configmaps', limit('shared', '3'))
    const selector = { matchLabels: { limit: 'yes' } }
    const namespaces = {
      ...checks('params.status.phase == "Gone"'),
      paramKind: { apiVersion: 'v1', kind: 'Namespace' },
    }
    const unknown = { ...LIMITED, paramKind: { apiVersion: 'example.com/v1', kind: 'Unknown' } }
    const names = await bindEach(scene, {
      high: [LIMITED, reference({ name: 'high' })],
      low: [LIMITED, reference({ name: 'low' })],
      shared: [LIMITED, reference({ name: 'shared', namespace: 'default' })],
      selected: [LIMITED, reference({ selector })],
      unreferenced: [LIMITED],
      missing: [LIMITED, reference({ name: 'missing' })],
      'missing-allowed': [LIMITED, reference({ name: 'missing' }, 'Allow')],
      'missing-ignored': [{ ...LIMITED, ...IGNORE }, reference({ name: 'missing' })],
      cluster: [namespaces, reference({ name: 'default' })],
      misplaced: [namespaces, reference({ name: 'default', namespace: 'default' })],
      unknown: [unknown, reference({ name: 'a' })],
    })
    for (const name of names) await scene.configMap(name, { labels: { policy: name } }, { a: '5' })
    const namespace = { metadata: { name: 'a', labels: { policy: 'low' } } }
    await scene.observe('a Namespace', 'POST', '/api/v1/namespaces', namespace)
  },

  async 'policies see equivalent versions and connections, but not themselves'(scene) {
    await scene.create(DEFINITIONS, definition('pots'))
    const resourceRules = [
      rule('pots', 'CREATE', { apiVersions: ['v2'] }),
      rule('pods/exec validatingadmissionpolicybindings selfsubjectreviews', '*'),
    ]
    const messageExpression =
      "string(object.apiVersion) + ' for ' + request.requestKind.version + ' ' + request.operation"
    await scene.create(
      POLICIES,
      policy('all', { matchConstraints: { resourceRules }, ...refusing({ messageExpression }) }),
    )
    await scene.create(BINDINGS, binding('all', 'all'))
    const pot = { apiVersion: 'example.com/v1', kind: 'Pot', metadata: { name: 'a' } }
    await scene.observe('another version', 'POST', 'example.com/v1:pots', pot)
    await scene.observe('exec', 'POST', 'pods/a/exec?command=ls')
    const whoami = await scene.stage.admin.call(
      'POST',
      '/apis/authentication.k8s.io/v1/selfsubjectreviews',
      {},
    )
    scene.note('a review', whoami.code)
    await scene.observe('its own binding', 'DELETE', `${BINDINGS}/all`)
  },
}
