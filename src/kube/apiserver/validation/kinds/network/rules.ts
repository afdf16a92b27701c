import { endpointRules } from './endpoints.ts'
import { ingressClassRules } from './ingress-classes.ts'
import { ingressRules } from './ingresses.ts'
import { networkPolicyRules } from './network-policies.ts'
import { serviceRules } from './services.ts'
import type { TypeRule } from '../../problem.ts'

/** By `package.Type`. */
export const networkRules: Readonly<Record<string, TypeRule>> = {
  ...endpointRules,
  ...ingressClassRules,
  ...ingressRules,
  ...networkPolicyRules,
  ...serviceRules,
}
