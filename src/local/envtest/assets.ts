import { lstat, mkdir, open, realpath, rm, writeFile } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import { quote } from '../../base/index.ts'
import { findProgram, hasCode, ifExists } from '../../os/index.ts'
import { checkChoices } from '../../kube/control-plane/process/check-settings.ts'
import { MAIN } from '../../os/program/program-path.ts'
import { KUBE_APISERVER_COMMAND } from './index.ts'

const HEAD = '#!/bin/sh\n# Written by keelson envtest.\n'

/** A folder for `KUBEBUILDER_ASSETS`. */
export interface EnvtestAssets {
  readonly dir: string
  readonly programs: readonly string[]
}

/** Writes the scripts `etcd` and `kube-apiserver`, and `kubectl` if there is one to run. */
export async function writeAssets(
  given: string,
  controllers: readonly string[],
): Promise<EnvtestAssets> {
  await checkChoices({ controllers })
  const dir = resolve(given)
  const keelson = [process.execPath, MAIN]
  const chosen = controllers.length === 0 ? [] : [`--controllers=${controllers.join()}`]
  const commands = new Map([
    ['etcd', [...keelson, 'server']],
    ['kube-apiserver', [...keelson, KUBE_APISERVER_COMMAND, ...chosen]],
  ])
  await mkdir(dir, { recursive: true }).catch((error: unknown) => {
    throw hasCode(error, 'EEXIST') ? new Error(`${dir} is a file; name a folder`) : error
  })
  for (const name of commands.keys()) {
    if (!(await isForeign(join(dir, name)))) continue
    throw new Error(`${join(dir, name)} is another program; remove it, or choose another folder`)
  }
  const own = join(dir, 'kubectl')
  const kubectl = findProgram('kubectl')
  // With the folder on PATH, the script would find itself.
  const isOther = kubectl && (await realpath(kubectl)) !== (await ifExists(realpath(own)))
  if (isOther && !(await isForeign(own))) commands.set('kubectl', [resolve(kubectl)])
  for (const [name, command] of commands) {
    // A new file gets its mode, and a shell that still reads the old one is not disturbed.
    await rm(join(dir, name), { force: true })
    await writeFile(join(dir, name), `${HEAD}exec ${quote(...command)} "$@"\n`, { mode: 0o755 })
  }
  const hasKubectl = (await ifExists(lstat(own))) !== undefined
  return { dir, programs: ['etcd', 'kube-apiserver', ...(hasKubectl ? ['kubectl'] : [])] }
}

/** Whether something is there that this command did not write, such as the real program. */
async function isForeign(path: string): Promise<boolean> {
  const found = await ifExists(lstat(path))
  if (found === undefined) return false
  if (!found.isFile()) return true
  await using file = await open(path)
  const { buffer } = await file.read(Buffer.alloc(HEAD.length))
  return buffer.toString() !== HEAD
}
