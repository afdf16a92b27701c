import { DEFAULT_SCHEMAS } from '../../../../../src/kube/api/objects/flow-defaults.ts'
import { each, request, SETTLE, stepsFor, type Suite } from '../../steps.ts'
import { clusterLifeCycle, withEachStep } from './life-cycles.ts'

const steps = stepsFor({
  apiVersion: 'flowcontrol.apiserver.k8s.io/v1',
  kind: 'FlowSchema',
  spec: {
    priorityLevelConfiguration: { name: 'catch-all' },
    rules: [
      {
        subjects: [{ kind: 'User', user: { name: 'nobody' } }],
        nonResourceRules: [{ verbs: ['get'], nonResourceURLs: ['/nothing'] }],
      },
    ],
  },
})
const { create, merge, collection } = steps
const PATHS = 'spec.rules.0.nonResourceRules.0'
const onPods = (more: object) => ({
  'spec.rules.0.resourceRules': [
    { verbs: ['get'], apiGroups: [''], resources: ['pods'], namespaces: ['a'], ...more },
  ],
})

const cases = {
  ...clusterLifeCycle(steps, { 'spec.matchingPrecedence': 500 }),
  ...each(create, {
    'distinguishes users': { 'spec.distinguisherMethod.type': 'ByUser' },
    'has too high a precedence': { 'spec.matchingPrecedence': 10_001 },
    'has no priority level': { 'spec.priorityLevelConfiguration': undefined },
    'has a rule without subjects': { 'spec.rules.0.subjects': [] },
    'has the precedence of exempt': { 'spec.matchingPrecedence': 1 },
    'has an unknown verb': { [`${PATHS}.verbs`]: ['read'] },
    'has all verbs and one more': { [`${PATHS}.verbs`]: ['*', 'get'] },
    'has bad paths': { [`${PATHS}.nonResourceURLs`]: ['a', '/a b', '/a//b', '/a*', '/a/*', ''] },
    'has no verbs and no paths': { [PATHS]: {} },
    'has an empty rule for resources': onPods({ verbs: [], apiGroups: [], resources: [] }),
    'has a rule for pods': onPods({}),
    'has a rule without a scope': onPods({ namespaces: [] }),
    'has a bad namespace': onPods({ namespaces: ['A'] }),
    'has wildcards among names': onPods({
      apiGroups: ['*', ''],
      resources: ['*', 'a'],
      namespaces: ['*', 'a'],
    }),
  }),
  'the built-in ones': [...DEFAULT_SCHEMAS.keys()].map((name) =>
    request('GET', `${collection}/${name}`),
  ),
  'a mandatory one is changed': request(
    'PATCH',
    `${collection}/catch-all`,
    { spec: { matchingPrecedence: 2 } },
    'application/merge-patch+json',
  ),
  'reports a condition': [
    create(),
    merge({ 'status.conditions': [{ type: 'Dangling', status: 'False' }] }, '/status'),
  ],
}

export const suite: Suite = {
  // kube-apiserver writes the condition Dangling soon after each write.
  cases: withEachStep(cases, (step) => (step.method === 'GET' ? [step] : [step, SETTLE])),
}
