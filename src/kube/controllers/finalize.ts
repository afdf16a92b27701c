import type { JsonObject } from '../../proto/index.ts'
import { metadataOf, uidOf } from '../api/metadata.ts'
import { Informer, type InformerWorld } from '../client/informer.ts'
import { WorkQueue } from '../client/work-queue.ts'

/**
 * Calls `finalize` for each object at `path` that has a deletion timestamp, and retries as long as
 * it rejects.
 */
export async function finalizeDeleted(
  path: string,
  world: InformerWorld,
  finalize: (object: JsonObject) => Promise<void>,
): Promise<void> {
  const work = async (uid: string): Promise<void> => {
    const object = informer.objects.get(uid)
    if (object !== undefined) await finalize(object)
  }
  const queue = new WorkQueue(work, world)
  const onChange = (now: JsonObject | undefined): void => {
    if (now !== undefined && metadataOf(now)['deletionTimestamp'] !== undefined) {
      queue.add(uidOf(now))
    }
  }
  const informer: Informer = new Informer(path, onChange, world)
  await informer.run()
}
