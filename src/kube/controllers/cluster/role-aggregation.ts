import { ClusterRole } from '../../api/generated/rbac.ts'
import { aggregatedRules, ruleKey } from '../../api/rbac/aggregation.ts'
import { defineController, watch, type Controller } from '../../client/runner/controller.ts'
import { update } from '../../client/runner/writes.ts'

/** Keeps the rules of each ClusterRole with an `aggregationRule` equal to those that it selects. */
export const roleAggregation: Controller = defineController({
  name: 'clusterrole-aggregation-controller',
  for: ClusterRole,
  wakesOn: ({ aggregationRule }) => aggregationRule !== undefined,
  watches: [
    watch(ClusterRole, (_now, _before, view) => {
      const aggregated = view.list(ClusterRole).filter((one) => one.aggregationRule !== undefined)
      return aggregated.map(({ metadata }) => metadata.name)
    }),
  ],
  plan(role, { list }) {
    if (role.aggregationRule === undefined) return {}
    const rules = aggregatedRules(role, list(ClusterRole))
    const isCurrent = rules.map(ruleKey).join() === (role.rules ?? []).map(ruleKey).join()
    return isCurrent ? {} : { writes: [update(ClusterRole, { ...role, rules })] }
  },
})
