import { setting } from './hook-server.ts'
import { definition, DEPLOYMENT, policy } from './objects.ts'
import {
  DEFINITIONS,
  MUTATING_BINDINGS,
  MUTATING_POLICIES,
  rule,
  type Cases,
  type Scene,
} from './scene.ts'

type Entries = Readonly<Record<string, readonly [policy: object, binding?: object]>>

/** Binds each policy. With `resources`, it applies to those whose label `policy` has its name. */
async function bind(
  scene: Scene,
  entries: Entries,
  resources?: string,
): Promise<readonly string[]> {
  const { admin, settle } = scene.stage
  for (const [name, [spec, bound]] of Object.entries(entries)) {
    const objectSelector = { matchLabels: { policy: name } }
    const selected = resources && {
      matchConstraints: { resourceRules: [rule(resources)], objectSelector },
    }
    await admin.must(
      'POST',
      MUTATING_POLICIES,
      policy(name, { reinvocationPolicy: 'Never', ...selected, ...spec }),
    )
    await admin.must('POST', MUTATING_BINDINGS, {
      metadata: { name },
      spec: { policyName: name, ...bound },
    })
  }
  await settle()
  return Object.keys(entries)
}

/** What starts with `Object` is an apply configuration, and all else a JSON patch. */
function mutations(...expressions: readonly string[]): object {
  const mutationOf = (expression: string): object =>
    expression.startsWith('Object')
      ? { patchType: 'ApplyConfiguration', applyConfiguration: { expression } }
      : { patchType: 'JSONPatch', jsonPatch: { expression } }
  return { mutations: expressions.map(mutationOf) }
}

function add(path: string, value: string): string {
  return `[JSONPatch{op: 'add', path: '${path}', value: ${value}}]`
}

/** Each has a key of its own, because kube-apiserver runs policies in no fixed order. */
function counting(key: string, reinvocationPolicy: string): readonly [object] {
  const more = `object.data.?${key}.orValue('') + '+'`
  return [{ ...mutations(add(`/data/${key}`, more)), reinvocationPolicy }]
}

const IGNORE = { failurePolicy: 'Ignore' }
const BROKEN = add('/data/b', 'object.data.missing')
const SET_B = "Object{data: {'b': '2'}}"
// In 1.34 a kind stays unwatched once an earlier case has deleted the last policy that used it.
const FROM_PARAMS = {
  paramKind: { apiVersion: 'v1', kind: 'Secret' },
  ...mutations('Object{data: {string(params.metadata.name): string(params.data.a)}}'),
}

/** MutatingAdmissionPolicies and their bindings. */
export const MUTATING_POLICY_CASES: Cases = {
  async 'mutations, their inputs and their errors'(scene) {
    const seen = '[has(object.metadata.uid), has(object.metadata.name), oldObject == null]'
    const entries: Entries = {
      applied: [mutations(SET_B, "Object{data: {'c': object.data.b + '!'}}")],
      optional: [mutations('Object{?data: optional.none(), ?immutable: optional.of(true)}')],
      escaped: [
        mutations(
          "[JSONPatch{op: 'add', path: '/metadata/labels/' + " +
            "jsonpatch.escapeKey('a.io/b'), value: 'c'}]",
        ),
      ],
      moved: [mutations("[JSONPatch{op: 'move', from: '/data/a', path: '/data/z'}]")],
      tested: [
        mutations(
          `${add('/data/b', "'2'")} + [JSONPatch{op: 'test', path: '/data/a', value: 'x'}]`,
        ),
      ],
      inputs: [
        mutations(
          add(
            '/data/b',
            `${seen}.map(x, string(x)).join() + namespaceObject.metadata.name + request.operation`,
          ),
        ),
      ],
      variable: [
        {
          variables: [{ name: 'v', expression: "object.data.a + 'v'" }],
          ...mutations(add('/data/a', 'variables.v'), add('/data/b', 'variables.v')),
        },
      ],
      unmatched: [{ matchConditions: [{ name: 'c', expression: 'false' }], ...mutations(SET_B) }],
      condition: [
        {
          matchConditions: [{ name: 'c', expression: "object.data.x == ''" }],
          ...mutations(SET_B),
        },
      ],
      errors: [mutations(BROKEN, SET_B, "[JSONPatch{op: 'remove', path: '/data/x'}]")],
      ignored: [{ ...mutations(BROKEN, SET_B), ...IGNORE }],
      'no-parent': [mutations(add('/metadata/annotations/a', "'b'"))],
      'unknown-applied': [mutations("Object{other: 'a'}")],
      'unknown-patched': [{ ...mutations(add('/other', "'a'")), ...IGNORE }],
      misnamed: [mutations("Object{metadata: Object.spec{labels: {'a': 'b'}}}")],
      invalid: [mutations("Object{data: {'a b': ''}}")],
      renamed: [mutations("Object{metadata: Object.metadata{name: 'renamed'}}")],
    }
    for (const name of await bind(scene, entries, 'configmaps')) {
      await scene.configMap(name, { labels: { policy: name } })
    }
    const generated = { name: undefined, generateName: 'generated-', labels: { policy: 'inputs' } }
    await scene.configMap('a generated name', generated)
  },

  async 'mutations of lists and atomic parts of pods'(scene) {
    const inSpec = (fields: string): readonly [object] => [
      mutations(`Object{spec: Object.spec{${fields}}}`),
    ]
    const container = (fields: string): string => `containers: [Object.spec.containers{${fields}}]`
    const entries: Entries = {
      sidecar: inSpec(container("name: 'side', image: 'i'")),
      each: inSpec(
        'containers: object.spec.containers.map(c, Object.spec.containers{name: c.name, ' +
          "env: [Object.spec.containers.env{name: 'A', value: c.image}]})",
      ),
      numbers: inSpec(
        `activeDeadlineSeconds: 5, ${container("name: 'c', resources: Object.spec.containers.resources{limits: {'cpu': '0.5'}}")}`,
      ),
      'atomic-list': inSpec(container("name: 'c', args: ['a']")),
      'atomic-map': inSpec("nodeSelector: {'a': 'b'}"),
      patched: [
        mutations(
          add('/spec/tolerations/-', "Object.spec.tolerations{key: 'a', operator: 'Exists'}"),
        ),
      ],
    }
    await scene.stage.admin.must('POST', scene.path('serviceaccounts'), { metadata: { name: 'a' } })
    const spec = { serviceAccountName: 'a', containers: [{ name: 'c', image: 'i' }] }
    for (const name of await bind(scene, entries, 'pods')) {
      await scene.observe(name, 'POST', 'pods', {
        metadata: { name, labels: { policy: name } },
        spec,
      })
    }
  },

  async 'mutations with parameters'(scene) {
    for (const name of ['x', 'y']) {
      const metadata = { name, labels: { params: name } }
      await scene.stage.admin.must('POST', scene.path('secrets'), {
        metadata,
        stringData: { a: name },
      })
    }
    const reference = (paramRef: object, parameterNotFoundAction = 'Deny'): object => {
      return { paramRef: { ...paramRef, parameterNotFoundAction } }
    }
    const selector = { matchExpressions: [{ key: 'params', operator: 'Exists' }] }
    const unknown = { ...FROM_PARAMS, paramKind: { apiVersion: 'example.com/v1', kind: 'Unknown' } }
    const entries: Entries = {
      named: [FROM_PARAMS, reference({ name: 'x' })],
      selected: [FROM_PARAMS, reference({ selector })],
      missing: [FROM_PARAMS, reference({ name: 'z' })],
      allowed: [FROM_PARAMS, reference({ name: 'z' }, 'Allow')],
      ignored: [{ ...FROM_PARAMS, ...IGNORE }, reference({ name: 'z' })],
      unknown: [unknown, reference({ name: 'x' })],
    }
    for (const name of await bind(scene, entries, 'configmaps')) {
      await scene.configMap(name, { labels: { policy: name } })
    }
  },

  async 'reinvocation of policies and webhooks'(scene) {
    await bind(scene, { a: counting('a', 'IfNeeded') })
    await scene.configMap('alone')
    await bind(scene, { b: counting('b', 'Never'), c: counting('c', 'IfNeeded') })
    await scene.configMap('three policies')
    const hook = scene.hook('a', setting('/data/a', 'w'), { reinvocationPolicy: 'IfNeeded' })
    await scene.configure('mutating', 'a', hook, scene.hook('b', setting('/data/b', 'w')))
    await scene.configMap('with webhooks')
  },

  async 'mutations of updates, subresources and other versions'(scene) {
    await scene.create(DEFINITIONS, definition('jugs'))
    const on = (...resourceRules: object[]): object => ({ matchConstraints: { resourceRules } })
    await bind(scene, {
      jugs: [
        {
          ...on(rule('jugs', '*', { apiVersions: ['v2'] })),
          ...mutations('Object{spec: Object.spec{size: object.apiVersion}}'),
        },
      ],
      scale: [
        {
          ...on(rule('deployments/scale', 'UPDATE')),
          ...mutations(add('/spec/replicas', 'object.spec.replicas + oldObject.spec.replicas')),
        },
      ],
      update: [
        {
          ...on(rule('deployments', 'UPDATE')),
          ...mutations('Object{spec: Object.spec{paused: true}}'),
        },
      ],
    })
    const jug = { apiVersion: 'example.com/v1', kind: 'Jug', metadata: { name: 'a' } }
    await scene.observe('another version', 'POST', 'example.com/v1:jugs', jug)
    await scene.observe('delete', 'DELETE', 'example.com/v1:jugs/a')
    await scene.stage.admin.must('POST', scene.path('apps/v1:deployments'), DEPLOYMENT)
    await scene.observe('scale', 'PATCH', 'apps/v1:deployments/a/scale', { spec: { replicas: 3 } })
    await scene.observe('update', 'PATCH', 'apps/v1:deployments/a', {
      metadata: { labels: { a: 'b' } },
    })
  },
}
