import type {
  ValidatingAdmissionPolicyBinding as Binding,
  ValidatingAdmissionPolicy as Policy,
} from '../../../api/generated/admissionregistration.ts'
import { versioned } from '../matching/versions.ts'
import type { AdmissionPlugin } from '../plugin.ts'
import {
  boundPolicies,
  isSeenByPolicies,
  namespaceObjectOf,
  pause,
  visitMatches,
} from './bound-policies.ts'
import { POLICIES } from './param-resource.ts'
import { PolicyDecisionCollector } from './policy-decision-collector.ts'

const PREFIXES = [POLICIES.validating, 'validatingadmissionpolicybindings/']
const policies = boundPolicies<Policy, Binding>(PREFIXES)

/** Judges requests by the CEL expressions of ValidatingAdmissionPolicies. */
export const validatingPolicies: AdmissionPlugin = {
  name: 'ValidatingAdmissionPolicy',
  reads: [...PREFIXES, 'namespaces/'],
  isDynamic: true,
  handles: isSeenByPolicies,

  async validate(attributes, lookup) {
    const all = policies.get(lookup)
    if (all.length === 0) return
    const { services } = lookup
    const verdict = new PolicyDecisionCollector(attributes)
    await visitMatches(all, attributes, lookup, {
      fail: (policy, binding, why) => verdict.deny(policy.metadata.name, binding, why),
      async visit({ policy, binding, kind, params: selected }) {
        const request = await versioned(attributes, kind, services)
        const namespaceObject = await namespaceObjectOf(attributes, lookup)
        const { judge } = await import('./judge.ts')
        for (const params of selected) {
          const judgment = judge(policy.spec, { request, params, namespaceObject }, services)
          verdict.add(policy.metadata.name, binding, judgment)
          await pause(attributes, lookup)
        }
      },
    })
    if (verdict.denial !== undefined) throw verdict.denial
  },
}
