import type { ParamKind } from '../../../api/generated/admissionregistration.ts'
import type { ServedKindTable, ServedKindWithStorage } from '../../served-kind-table.ts'

/** The storage paths of the two kinds of policies. */
export const POLICIES = {
  validating: 'validatingadmissionpolicies/',
  mutating: 'mutatingadmissionpolicies/',
}

/** The resource of a policy's parameters; undefined if it is not served. */
export function paramResource(
  wanted: ParamKind,
  kinds: ServedKindTable,
): ServedKindWithStorage | undefined {
  const kind = kinds.all.find((one) => {
    return one.apiVersion === wanted.apiVersion && one.kind === wanted.kind
  })
  return kind && kinds.find(kind)
}
