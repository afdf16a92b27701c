import type { ObjectName, Resource } from '../../../api/objects/resource.ts'
import type { ParsedManifest } from '../../../client/manifests/parse.ts'
import type { UserNamedObject } from '../../../client/target.ts'
import type { PredictedRefusedWrite, PlanObjectRef } from '../model/index.ts'

/** A manifest with its namespace filled in. */
export interface ResolvedManifest {
  readonly manifest: ParsedManifest
  readonly at: ObjectName
  readonly isWhole: boolean
  /** Undefined if the real cluster does not serve the kind. */
  readonly resource: Resource | undefined
  readonly hook?: HelmHookSettings | undefined
}

/** How Helm runs a hook. */
export interface HelmHookSettings {
  readonly phase: 'pre' | 'post'
  readonly weight: number
  /** Such as `before-hook-creation`. */
  readonly deletePolicies: readonly string[]
}

/** What a tool writes, and what is known of that without trying it. */
export interface PlannedHelmOrKubectlWrites {
  readonly placed: readonly ResolvedManifest[]
  /** Whether the tool is Helm. */
  readonly isChart?: boolean
  /** What an upgrade deletes. Undefined unless the manifests are a whole release. */
  readonly dropped?: readonly UserNamedObject[] | undefined
  /** The namespaces in which an upgrade may delete Secrets that the user may not list. */
  readonly unlistedIn?: readonly string[]
  readonly blocks: readonly PredictedRefusedWrite[]
  readonly unknowns: readonly string[]
}

/** Names the object of a manifest. */
export function placedRef({ manifest, at }: ResolvedManifest): PlanObjectRef {
  return { kind: manifest.kind, ...at }
}

/** The tool would fail at this manifest. */
export function toolBlock(placed: ResolvedManifest, message: string): PredictedRefusedWrite {
  return { ...placedRef(placed), by: 'tool', message, isNew: true }
}

/** Whether a manifest is from a chart's folder `crds`, which Helm installs first and only once. */
export function isOfCrdsFolder({ manifest: { source = '' } }: ResolvedManifest): boolean {
  return source !== '' && !source.includes('/templates/')
}
