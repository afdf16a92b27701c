import type { WhyFixKind } from '../../../../src/kube/insight/why/index.ts'

/** The tests of manifests for k3s apply these. The tests of `why` must apply every other kind. */
export const K3S_FIXES: readonly WhyFixKind[] = [
  'selectRoleLabel',
  'mountRuntimeSocket',
  'createLocalPathClass',
]
