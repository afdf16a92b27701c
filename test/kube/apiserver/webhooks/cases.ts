import { CONFIGURATION_CASES } from './configuration-cases.ts'
import { MUTATING_CASES } from './mutating-cases.ts'
import { MUTATING_POLICY_CASES } from './mutating-policy-cases.ts'
import { POLICY_CASES } from './policy-cases.ts'
import type { Cases } from './scene.ts'
import { VALIDATING_CASES } from './validating-cases.ts'

/** Every case that is recorded from kube-apiserver. */
export const CASES: Cases = {
  ...VALIDATING_CASES,
  ...MUTATING_CASES,
  ...POLICY_CASES,
  ...CONFIGURATION_CASES,
  ...MUTATING_POLICY_CASES,
}
