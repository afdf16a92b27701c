import { partOf } from '../../../../kube/api/json.ts'
import type { ObjectToApply } from '../../../protocol/index.ts'
import {
  type ConsoleObjectWrite,
  type ObjectWriteOutcome,
  fieldsUnder,
} from '../../../writes/index.ts'
import { failureOf } from '../../connection/failure.ts'
import { pathOf } from '../../kube/api.ts'
import { findKind } from '../discovery.ts'
import { isPrerequisite, type ApplyYamlManifest } from './manifests.ts'
import { dryRun } from './write.ts'

/** One object of "Apply YAML", after its dry run. */
export type ApplyYamlStep = { readonly manifest: ApplyYamlManifest } & (
  | { readonly state: 'checked'; readonly outcome: ObjectWriteOutcome }
  /** It can have no dry run, because an earlier step creates what it needs. */
  | { readonly state: 'waiting' }
  | { readonly state: 'failed'; readonly error: unknown }
)

/**
 * Makes a dry run for each manifest. One that needs a later manifest moves behind it. `isForced`
 * takes fields from their managers.
 */
export async function checkSteps(
  manifests: readonly ApplyYamlManifest[],
  isForced: boolean,
): Promise<readonly ApplyYamlStep[]> {
  const steps: ApplyYamlStep[] = []
  const deferred: ApplyYamlStep[] = []
  for (const [at, manifest] of manifests.entries()) {
    try {
      const outcome = await dryRun(await writeOf(manifest, isForced))
      steps.push({ manifest, state: 'checked', outcome })
    } catch (error) {
      const needed = manifests.findLastIndex(
        (one) => one !== manifest && isPrerequisite(one, manifest, failureOf(error)),
      )
      if (needed < 0) steps.push({ manifest, state: 'failed', error })
      else (needed < at ? steps : deferred).push({ manifest, state: 'waiting' })
    }
  }
  return [...steps, ...deferred]
}

/** A step as the console's server takes it, with as much of the reviewed object as it compares. */
export function objectToApply(step: ApplyYamlStep): ObjectToApply {
  const { manifest } = step
  if (step.state !== 'checked') return manifest
  const { before } = step.outcome
  const compared = { ...manifest.body, metadata: { ...partOf(manifest.body, 'metadata'), uid: '' } }
  return { ...manifest, reviewed: { before: before && fieldsUnder(compared, before) } }
}

async function writeOf(
  manifest: ApplyYamlManifest,
  isForced: boolean,
): Promise<ConsoleObjectWrite> {
  const { apiVersion, kind, name, body } = manifest
  const path = pathOf(await findKind(apiVersion, kind), manifest)
  if (name === '') return { verb: 'create', path, body }
  return { verb: isForced ? 'force' : 'apply', path, body }
}
