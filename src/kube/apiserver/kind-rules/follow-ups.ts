/**
 * The statuses that kube-apiserver's own controllers write soon after a change. Here the request
 * that made the change writes them before it is answered, so they need no running controller.
 */
import type { JsonObject } from '../../../proto/index.ts'
import { isSameJson, objectsOf, partOf, textIn, withFields } from '../../api/json.ts'
import { metadataOf } from '../../api/metadata.ts'
import { timeText } from '../../api/times.ts'
import { ApiError } from '../api-error.ts'
import { definitionStatus } from '../crd/definition-status.ts'
import { DEFINITIONS } from '../served-kind-table.ts'
import { resourcePath } from '../storage/registry-path.ts'
import type { StoredObject } from '../storage/stored-object.ts'
import { adjustment, application } from '../write/changes.ts'
import type { InternalObjectWriter, ApiWriteContext, ApiWriteTarget } from '../write/target.ts'

/** The names and status of a CRD without its schemas, which are slow to parse. */
const outlines = new WeakMap<StoredObject, JsonObject>()

function outlineOf(stored: StoredObject): JsonObject {
  const known = outlines.get(stored)
  if (known !== undefined) return known
  const whole = stored.read()
  const spec = partOf(whole, 'spec')
  const outline = { ...whole, spec: withFields(spec, { versions: undefined }) }
  outlines.set(stored, outline)
  return outline
}

/**
 * Covers the whole group, since a change may free a name that another CRD waits for. The oldest
 * write goes first, so that concurrent requests agree on who gets a name.
 */
export async function establishDefinitions(
  context: ApiWriteContext,
  server: InternalObjectWriter,
  { name }: ApiWriteTarget,
): Promise<void> {
  const groupOf = (text: string): string => text.slice(text.indexOf('.'))
  const group = (await latestBelow(context, DEFINITIONS))
    .filter(({ path }) => groupOf(path.slice(DEFINITIONS.length)) === groupOf(name))
    .toSorted((a, b) => a.revision - b.revision)
  const namesOf = (one: JsonObject): JsonObject => partOf(partOf(one, 'status'), 'acceptedNames')
  const accepted = group.map((stored) => namesOf(outlineOf(stored)))
  for (const [at, stored] of group.entries()) {
    const outline = outlineOf(stored)
    if ('deletionTimestamp' in metadataOf(outline)) continue
    const target = statusTarget(server, stored.path, outline, 'kube-apiserver')
    const statusOf = (definition: JsonObject): JsonObject =>
      definitionStatus(definition, accepted.toSpliced(at, 1), target.writer.time)
    if (isSameJson(statusOf(outline), outline['status'])) continue
    const change = adjustment(target, (live) => ({ ...live, status: statusOf(live) }))
    const written = await server.write(target, change).catch(skipRefused)
    if (written !== undefined) accepted[at] = namesOf(written.object)
  }
  // Discovery reads the cache.
  await context.registry.latest()
}

/** The condition `Dangling` of a FlowSchema says whether its priority level is missing. */
export async function markDanglingSchemas(
  context: ApiWriteContext,
  server: InternalObjectWriter,
  { kind }: ApiWriteTarget,
): Promise<void> {
  const homeOf = (plural: string): string => resourcePath('', { ...kind, plural }, true)
  for (const stored of await latestBelow(context, homeOf('flowschemas'))) {
    const schema = stored.read()
    const level = textIn(partOf(partOf(schema, 'spec'), 'priorityLevelConfiguration'), 'name')
    const exists = context.registry.index.get(homeOf('prioritylevelconfigurations') + level)
    const wanted = danglingCondition(level, exists !== undefined)
    const conditions = objectsOf(partOf(schema, 'status')['conditions'])
    if (conditions.some((one) => isSameJson({ ...one, ...wanted }, one))) continue
    const manager = 'api-priority-and-fairness-config-consumer-v1'
    const target = statusTarget(server, stored.path, schema, manager)
    const lastTransitionTime = timeText(context.clock.wallTime())
    const status = { conditions: [{ ...wanted, lastTransitionTime }] }
    const config = { apiVersion: target.kind.apiVersion, kind: target.kind.kind, status }
    const change = application(target, config, true, context.random)
    await server.write(target, change).catch(skipRefused)
  }
}

function danglingCondition(level: string, exists: boolean): JsonObject {
  const subject = `This FlowSchema references the PriorityLevelConfiguration object named "${level}"`
  return {
    type: 'Dangling',
    status: exists ? 'False' : 'True',
    reason: exists ? 'Found' : 'NotFound',
    message: `${subject} ${exists ? 'and it exists' : 'but there is no such object'}`,
  }
}

async function latestBelow({ registry }: ApiWriteContext, prefix: string): Promise<StoredObject[]> {
  await registry.latest()
  const found: StoredObject[] = []
  registry.index.visit({ prefix }, ({ stored }) => found.push(stored) > 0)
  return found
}

function statusTarget(
  server: InternalObjectWriter,
  path: string,
  object: JsonObject,
  manager: string,
): ApiWriteTarget {
  const target = server.target(path, object, 'status')
  return { ...target, writer: { ...target.writer, name: manager } }
}

/** An object that was deleted meanwhile must not fail the request, whose own write is stored. */
function skipRefused(error: unknown): undefined {
  if (!(error instanceof ApiError)) throw error
}
