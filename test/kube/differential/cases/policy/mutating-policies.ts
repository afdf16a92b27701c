import { each, stepsFor, type Edits, type Suite } from '../../steps.ts'
import { ADMISSION, NO_REQUEST } from './admission-manifests.ts'
import { clusterLifeCycle } from './life-cycles.ts'

const apiVersion = `${ADMISSION}beta1`
const steps = stepsFor({
  apiVersion,
  kind: 'MutatingAdmissionPolicy',
  spec: {
    matchConstraints: { resourceRules: [NO_REQUEST] },
    reinvocationPolicy: 'Never',
    mutations: [
      { patchType: 'ApplyConfiguration', applyConfiguration: { expression: 'Object{}' } },
    ],
  },
})
const binding = stepsFor({
  apiVersion,
  kind: 'MutatingAdmissionPolicyBinding',
  spec: { policyName: 'missing', matchResources: { resourceRules: [NO_REQUEST] } },
})

function applying(expression: string): Edits {
  return { 'spec.mutations.0.applyConfiguration.expression': expression }
}

function patching(expression: string): Edits {
  return { 'spec.mutations.0': { patchType: 'JSONPatch', jsonPatch: { expression } } }
}

export const suite: Suite = {
  cases: {
    ...clusterLifeCycle(steps, { 'spec.failurePolicy': 'Ignore' }),
    ...each(steps.create, {
      'has no spec': { spec: undefined },
      'has no mutations': { 'spec.mutations': [] },
      'has no rules': { 'spec.matchConstraints': {} },
      'has no reinvocation policy': { 'spec.reinvocationPolicy': undefined },
      'has an unknown reinvocation policy': { 'spec.reinvocationPolicy': 'Always' },
      'matches deletes': { 'spec.matchConstraints.resourceRules.0.operations': ['DELETE'] },
      'has no patch type': { 'spec.mutations.0.patchType': undefined },
      'has an unknown patch type': { 'spec.mutations.0.patchType': 'Merge' },
      'has the other patch': { 'spec.mutations.0.patchType': 'JSONPatch' },
      'has a blank expression': applying(' '),
      'applies a map': applying("{'a': 'b'}"),
      'applies a part': applying('Object.spec{}'),
      'applies the object': applying('object'),
      'applies an unknown type': applying('Pod{}'),
      'applies parameters that it has not': applying('Object{a: params}'),
      'patches with an object': patching('Object{}'),
      'patches with an empty list': patching('[]'),
      'patches on a condition': patching(
        "has(object.a) ? [] : [JSONPatch{op: 'remove', path: '/a'}]",
      ),
      'patches at a number': patching('[JSONPatch{path: 1}]'),
      'constructs in a variable': { 'spec.variables': [{ name: 'a', expression: 'Object{}' }] },
      'has parameters and variables': {
        'spec.paramKind': { apiVersion: 'v1', kind: 'ConfigMap' },
        'spec.variables': [{ name: 'a', expression: 'params.data' }],
        ...applying('Object{data: variables.a}'),
      },
    }),
    ...each(binding.create, {
      'a binding has parameters': {
        'spec.paramRef': { name: 'a', parameterNotFoundAction: 'Deny' },
      },
      'a binding has no spec': { spec: undefined },
      'a binding has a bad policy name': { 'spec.policyName': 'A' },
      'a binding matches deletes': { 'spec.matchResources.resourceRules.0.operations': ['DELETE'] },
    }),
  },
}
