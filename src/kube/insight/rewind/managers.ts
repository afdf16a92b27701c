import type { ManagedFieldsEntry } from '../../api/generated/meta.ts'

/** The field manager of what a rewind writes. */
export const REWIND_MANAGER = 'keelson-rewind'

/** Kubernetes' components, and Keelson's own controllers and add-ons. */
const COMPONENT = /^(kube-(apiserver|controller-manager|scheduler)|kubelet|keelson-.+)$/
const FOR_USERS = new Set(['keelson-console', 'keelson-manifests', REWIND_MANAGER])

/** Whether a controller wrote these fields. An operator is known only by its writes to `status`. */
export function isController({ manager = '', subresource }: ManagedFieldsEntry): boolean {
  return subresource === 'status' || (COMPONENT.test(manager) && !FOR_USERS.has(manager))
}
