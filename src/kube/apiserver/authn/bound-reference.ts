import type { JsonObject } from '../../../proto/index.ts'
import { textIn } from '../../api/json.ts'

/** The fields of a TokenRequest's `boundObjectRef`. Absent ones are empty. */
export function boundReference(
  reference: JsonObject,
): Readonly<Record<'apiVersion' | 'kind' | 'name' | 'uid', string>> {
  return {
    apiVersion: textIn(reference, 'apiVersion'),
    kind: textIn(reference, 'kind'),
    name: textIn(reference, 'name'),
    uid: textIn(reference, 'uid'),
  }
}

/** kube-apiserver's reason for refusing a reference whose object has another UID. */
export function staleUid(uid: string): string {
  return (
    `the UID in the bound object reference (${uid}) does not match the UID in record. ` +
    'The object might have been deleted and then recreated'
  )
}
