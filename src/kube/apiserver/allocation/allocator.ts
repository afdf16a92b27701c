import type { JsonObject } from '../../../proto/index.ts'

/**
 * What gives objects of a kind that of which no two may have the same. Each such thing is claimed
 * by a write of its own before the object is written, and let go after it: whoever ends between
 * the two leaves a claim without an object, which is mended, and never two objects with one.
 */
export interface Allocator {
  /**
   * The object with all that it asks for, as far as that can be said at once. Throws `ApiError`.
   */
  plan(object: JsonObject, live: JsonObject | undefined): JsonObject
  /** Gives a planned object what it lacks. Throws `ApiError`, and has taken nothing then. */
  allocate(object: JsonObject, live: JsonObject | undefined, isDryRun: boolean): Promise<JsonObject>
  /** Lets go of what `before` had and `now` has not. */
  release(before: JsonObject | undefined, now: JsonObject | undefined): Promise<void>
}
