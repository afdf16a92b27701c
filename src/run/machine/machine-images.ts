import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { RuntimeImages } from '../containerd/images.ts'
import { snapshotterIn } from '../containerd/own-containerd.ts'
import { upOrInstalledDir } from './installed-dir.ts'
import { FILES, readNodeRecord } from './machine-dir.ts'

/**
 * The images of the machine in `dir`. Without a directory, that is the usual one, unless the
 * working directory has the data of `up`. Undefined if no machine is meant.
 */
export async function machineImages(given: string | undefined): Promise<RuntimeImages | undefined> {
  const dir = given ?? (await upOrInstalledDir())
  // Other users cannot look into a machine's directory, and mean their own `up`.
  const record = existsSync(join(dir, FILES.node)) ? await readNodeRecord(dir) : undefined
  if (record === undefined) return undefined
  return RuntimeImages.open(record.runtimeEndpoint, snapshotterIn(join(dir, FILES.containerd)))
}
