import { each, stepsFor, type Suite } from '../../steps.ts'
import { clusterLifeCycle } from './life-cycles.ts'
import { GROUP, RULE, ruleCases } from './rbac-cases.ts'

const steps = stepsFor({ apiVersion: `${GROUP}/v1`, kind: 'ClusterRole', rules: [RULE] })
const aggregating = (clusterRoleSelectors: readonly object[]) =>
  steps.create({ rules: undefined, aggregationRule: { clusterRoleSelectors } })

export const suite: Suite = {
  cases: {
    ...clusterLifeCycle(steps, { 'rules.0.verbs.1': 'list' }),
    ...ruleCases(steps),
    ...each(aggregating, {
      'aggregates roles': [{ matchLabels: { 'example.com/aggregate': 'true' } }],
      'aggregates without a selector': [],
      'aggregates by In without values': [{ matchExpressions: [{ key: 'a', operator: 'In' }] }],
    }),
  },
}
