// containerd's CNI library keeps one file for each network of a sandbox, and does not sync it. If a
// power cut leaves one empty or cut short, each attempt to stop that sandbox fails.
import { readdir, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { parseRecord } from '../../../base/index.ts'
import { textOrEmpty } from '../../../os/index.ts'

/** All runtimes of the host share this folder. The names are `NETWORK-SANDBOX-INTERFACE`. */
const RESULTS_DIR = '/var/lib/cni/results'

/**
 * Stops or removes a sandbox by `tearDown`. If that fails and the sandbox has damaged results, it
 * removes them and tries again, since the plugins can do without them.
 */
export async function despiteDamagedResults<Result>(
  sandboxId: string,
  tearDown: () => Promise<Result>,
): Promise<Result> {
  try {
    return await tearDown()
  } catch (error) {
    const damaged = (await readdir(RESULTS_DIR).catch(() => []))
      .filter((name) => name.includes(`-${sandboxId}-`))
      .map((name) => join(RESULTS_DIR, name))
      .filter((file) => parseRecord(textOrEmpty(file)) === undefined)
    if (damaged.length === 0) throw error
    for (const file of damaged) await rm(file, { force: true })
    return tearDown()
  }
}
