import { ValidatingAdmissionPolicy } from '../../api/generated/admissionregistration.ts'
import { defineController, type Controller } from '../../client/runner/controller.ts'

/** Sets `observedGeneration` of admission policies, which installers wait for. */
export const policyStatus: Controller = defineController({
  name: 'validatingadmissionpolicy-status-controller',
  for: ValidatingAdmissionPolicy,
  plan: ({ metadata, status }) => ({
    status: { ...status, observedGeneration: metadata.generation },
  }),
})
