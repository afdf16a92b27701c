import type { JsonObject } from '../../proto/index.ts'
import { metadataOf, uidOf } from '../api/metadata.ts'
import { Informer, type InformerWorld } from '../client/informer.ts'
import { WorkQueue } from '../client/work-queue.ts'

/**
 * Does `end` for each object of a resource that is to go, as often as it rejects: it waits for
 * what hangs on the object.
 */
export async function finalizeDeleted(
  path: string,
  world: InformerWorld,
  end: (object: JsonObject) => Promise<void>,
): Promise<void> {
  const work = async (uid: string): Promise<void> => {
    const object = informer.objects.get(uid)
    if (object !== undefined) await end(object)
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
