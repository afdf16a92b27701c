// What a node changes for its whole host. The nodes of `keelson up` do none of this.
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { encodeJson, errorText, parseRecord, type Log } from '../../base/index.ts'
import { replaceFile, runProgram, textOrEmpty } from '../../os/index.ts'
import { conntrackMinimums, NETFILTER_DIR } from '../doctor/host-checks/conntrack.ts'
import { gatherKernel } from '../doctor/host-checks/system.ts'

/** The kubelet's. Guaranteed pods have -997, so all pods die before the node's own processes. */
export const NODE_OOM_SCORE = -999

/** The file in the agent's directory that says what a reset must take back. */
export const RAISED_SETTINGS_FILE = 'raised-settings.json'

/** The settings that the agent has raised, by their name. */
type RaisedSettings = Record<string, { readonly from: number; readonly to: number } | undefined>

/** Loads br_netfilter until the next boot, unless the kernel has it. A failure is only logged. */
export async function loadBridgeFilter(log: Log, kernel = gatherKernel()): Promise<void> {
  if (kernel.hasBridgeFilter) return
  await runProgram(['modprobe', 'br_netfilter']).catch((error: unknown) => {
    log.warn("cannot load the kernel module br_netfilter; install this kernel's extra modules", {
      error: errorText(error),
    })
  })
}

/** Enlarges the table of connections, if it is small and may be changed. It never shrinks it. */
export async function raiseConntrack(
  rootDir: string,
  log: Log,
  dir: string = NETFILTER_DIR,
): Promise<void> {
  const raised = readRaised(rootDir)
  try {
    for (const [name, to] of Object.entries(conntrackMinimums())) {
      const from = Number(textOrEmpty(join(dir, name)))
      if (from === 0 || from >= to) continue
      await writeFile(join(dir, name), String(to))
      raised[name] = { from, to }
      await replaceFile(join(rootDir, RAISED_SETTINGS_FILE), encodeJson(raised))
      log.info('raised a setting of the kernel', { setting: `net.netfilter.${name}`, from, to })
    }
  } catch (error) {
    log.warn('cannot enlarge the table of connections', { error: errorText(error) })
  }
}

/** Takes {@link raiseConntrack} back, but for a setting that another program has changed since. */
export async function restoreConntrack(
  rootDir: string,
  dir: string = NETFILTER_DIR,
): Promise<void> {
  const raised = readRaised(rootDir)
  for (const name of Object.keys(conntrackMinimums())) {
    const change = raised[name]
    if (change?.to !== Number(textOrEmpty(join(dir, name)))) continue
    await writeFile(join(dir, name), String(change.from))
  }
}

function readRaised(rootDir: string): RaisedSettings {
  return { ...parseRecord(textOrEmpty(join(rootDir, RAISED_SETTINGS_FILE))) } as RaisedSettings
}
