// The cards of a summary that need other objects than its own.
import type { VNode } from 'preact'
import {
  PersistentVolume,
  PersistentVolumeClaim,
  Pod,
} from '../../../../kube/api/generated/core.ts'
import {
  ClusterRole,
  ClusterRoleBinding,
  Role,
  RoleBinding,
} from '../../../../kube/api/generated/rbac.ts'
import type { KubeObject } from '../../../../kube/api/objects/resource.ts'
import { VolumePlacement } from '../../../../kube/api/objects/volume-placement.ts'
import { now } from '../../kit/now.ts'
import { nameSelector } from '../../kube/api.ts'
import { moment } from '../../kube/scope.ts'
import { useObjects } from '../../kube/use-objects.ts'
import { allItemsOf, itemsOf, unreadOf } from '../lists.ts'
import { storagesOf } from '../model/volumes.ts'
import { Missing } from '../parts/labels.tsx'
import { bindingTable, ruleTable, type SummarySheetRoleBinding } from '../sheets/access.ts'
import { copyTable, mountTable } from '../sheets/storage.ts'
import { TableCard } from './sheet-parts.tsx'

/** The rules of a binding's role. */
export function GrantedRules({ binding }: { readonly binding: SummarySheetRoleBinding }): VNode {
  const { kind, name } = binding.roleRef
  const selection = { namespace: binding.metadata.namespace, fieldSelector: nameSelector(name) }
  const roles = useObjects<ClusterRole>(kind === Role.kind ? Role : ClusterRole, selection)
  const [role] = itemsOf(roles)
  if (role === undefined) return <Missing kinds={unreadOf({ [`${kind}s`]: roles })} />
  return <TableCard {...ruleTable(role)} title={`Rules of ${name}`} />
}

/** The bindings of a role or a service account. Only a Role's are all in its own namespace. */
export function Bindings({ object }: { readonly object: KubeObject }): VNode {
  const isLocal = object.kind === Role.kind
  const { namespace } = object.metadata
  const near = useObjects(RoleBinding, { namespace })
  const all = useObjects(RoleBinding, isLocal ? { namespace } : {})
  const wide = useObjects(ClusterRoleBinding)
  const bindings = [...(allItemsOf(all) ?? itemsOf(near)), ...itemsOf(wide)]
  const needed = isLocal
    ? { RoleBindings: near }
    : { 'the RoleBindings of all namespaces': all, ClusterRoleBindings: wide }
  return (
    <>
      <TableCard {...bindingTable(object, bindings)} />
      <Missing kinds={unreadOf(needed)} />
    </>
  )
}

/** Where a claim's data is, and which pods use it. */
export function ClaimUse({ claim }: { readonly claim: PersistentVolumeClaim }): VNode {
  const selection = { fieldSelector: nameSelector(claim.spec.volumeName ?? '') }
  const volumes = useObjects(PersistentVolume, selection)
  const placements = useObjects(VolumePlacement, selection)
  const [storage] = storagesOf(
    [claim],
    itemsOf(volumes),
    itemsOf(placements),
    moment.value?.time ?? now.value,
  )
  const listed = useObjects(Pod, { namespace: claim.metadata.namespace })
  const pods = allItemsOf(listed)
  return (
    <>
      <Missing
        kinds={unreadOf({ PersistentVolumes: volumes, VolumePlacements: placements, Pods: listed })}
      />
      {storage && <TableCard {...copyTable(storage)} />}
      {pods && <TableCard {...mountTable(claim, pods)} />}
    </>
  )
}

/** Where a volume's data is. The state of its copy is a condition of its claim. */
export function VolumeCopies({ volume }: { readonly volume: PersistentVolume }): VNode | null {
  const { namespace, name = '', uid } = volume.spec.claimRef ?? {}
  const named = useObjects(PersistentVolumeClaim, { namespace, fieldSelector: nameSelector(name) })
  const claims = itemsOf(named).filter(({ metadata }) => metadata.uid === uid)
  const fieldSelector = nameSelector(volume.metadata.name)
  const placements = itemsOf(useObjects(VolumePlacement, { fieldSelector }))
  const [storage] = storagesOf(claims, [volume], placements, moment.value?.time ?? now.value)
  return storage ? <TableCard {...copyTable(storage)} /> : null
}
