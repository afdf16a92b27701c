import { sleep, type Clock, type Random } from '../../base/index.ts'
import type { JsonObject } from '../../proto/index.ts'
import type { FrontProxy } from './aggregation/remote-user.ts'
import { ServiceAllocator } from './allocation/service-allocator.ts'
import type { ServiceRanges } from './allocation/service-ranges.ts'
import type { ServiceAccountTokens } from './authn/tokens.ts'
import type { Birth } from './registry/prepare.ts'
import { viewOf } from './registry/subresources.ts'
import type { Kind } from '../api/kinds.ts'
import { timeText } from '../api/times.ts'
import type { ObjectPlace } from './storage/object-place.ts'
import type { Allocator } from './allocation/allocator.ts'
import { objectAnswer, type Answer } from './http/response.ts'
import { isDryRun, managerOf, pathOf, type Call } from './http/request.ts'
import type { Convert } from './crd/conversions.ts'
import { newUid } from './verbs/generate-name.ts'
import { listObjects, type Listed, type ListOptions } from './verbs/list-objects.ts'
import type { WriteTarget } from './verbs/write-object.ts'

/** What the verbs work on: the place of the call's objects, and what is around it. */
export interface World extends ObjectPlace {
  /** Where all objects are whose kind has no store of its own. */
  readonly main: ObjectPlace
  readonly clock: Clock
  readonly random: Random
  readonly tokens: ServiceAccountTokens
  readonly ranges: ServiceRanges
  /** Of a kind whose objects only a webhook turns into other versions. */
  readonly convert?: Convert | undefined
  /** With what others are asked who serve a part of the API. */
  readonly frontProxy: FrontProxy
}

/** An answer, with what its receiver should be warned of. */
export interface Outcome {
  readonly answer: Answer
  readonly warnings: readonly string[]
}

/** An answer with nothing to warn of. */
export function answered(answer: Answer): Outcome {
  return { answer, warnings: [] }
}

/** The object of a call as its client wants to see it. */
export function writtenAnswer(
  world: World,
  call: Call,
  object: JsonObject,
  isNew: boolean,
): Answer {
  const view = viewOf(call.kind, call.target.subresource)
  const shown = view?.read(object) ?? object
  const kind = view?.shown ?? call.kind
  return objectAnswer(isNew ? 201 : 200, kind, shown, call.form, world.clock.wallTime())
}

/** A list in the version of a kind. Throws `ApiError`. */
export async function listConverted(
  world: World,
  kind: Kind,
  options: ListOptions,
): Promise<Listed> {
  const listed = await listObjects(world, options)
  if (world.convert === undefined) return listed
  return { ...listed, objects: await world.convert(listed.objects, kind) }
}

/** What a call writes to, and for whom. */
export function writeTarget(world: World, call: Call): WriteTarget {
  const { kind, target } = call
  const { name, subresource } = target
  const { apiVersion } = kind
  const writer = { name: managerOf(call), apiVersion, subresource, time: timeIn(world, 0) }
  return {
    kind,
    storedAs: call.storedAs,
    path: pathOf(call),
    name,
    subresource,
    writer,
    isDryRun: isDryRun(call),
    pause: (msMax) => sleep(world.clock, world.random.below(msMax)),
    allocator: subresource === '' ? allocatorOf(world, kind) : undefined,
  }
}

/** What gives objects of a kind that of which no two may have the same. */
export function allocatorOf(world: World, kind: Kind): Allocator | undefined {
  const isService = kind.apiVersion === 'v1' && kind.kind === 'Service'
  return isService ? new ServiceAllocator(kind, world) : undefined
}

/** What a new object gets from the server. */
export function birth(world: World): Birth {
  return { uid: newUid(world.random), time: timeIn(world, 0) }
}

/** Now, or so many seconds on, as objects have times. */
export function timeIn({ clock }: World, seconds: number): string {
  return timeText(clock.wallTime() + seconds * 1000)
}
