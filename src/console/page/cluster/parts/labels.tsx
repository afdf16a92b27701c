import type { VNode } from 'preact'
import { Node } from '../../../../kube/api/generated/core.ts'
import type { KubeObject } from '../../../../kube/api/objects/resource.ts'
import { Badge } from '../../kit/layout.tsx'
import { objectLink } from '../../kube/links.ts'
import type { DisplayStatus } from '../model/status.ts'

/** The name of an object, as a link to its view. */
export function NameLink({ object }: { readonly object: KubeObject }): VNode {
  const { name } = object.metadata
  return (
    <a href={objectLink(object, object.metadata)} title={name}>
      {name}
    </a>
  )
}

/** The link to a pod's node, if it has one. */
export function NodeLink({ name }: { readonly name: string | undefined }): VNode {
  if (name === undefined) return <span class="muted">none</span>
  return <a href={objectLink(Node, { name })}>{name}</a>
}

/** A status in its colour. */
export function StatusBadge({ status }: { readonly status: DisplayStatus }): VNode {
  return <Badge tone={status.tone}>{status.text}</Badge>
}

/** Says which kinds a view lacks, because they could not be listed. */
export function Missing({ kinds }: { readonly kinds: readonly string[] }): VNode | null {
  if (kinds.length === 0) return null
  return <p class="banner muted">Not shown, because they could not be read: {kinds.join(', ')}.</p>
}
