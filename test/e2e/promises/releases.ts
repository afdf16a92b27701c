import { existsSync, mkdirSync, symlinkSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import type { Test } from 'tap'
import { startProgram, temporaryDir } from '../../harness/processes.ts'

/** The commit of the one release that tests run. `.ci/tools` has it too. */
const COMMITS = { '0.6.0': '0fff30d4' }

export type Release = keyof typeof COMMITS

/** Only this release's programs, and a rolling upgrade from it, are promised to work. */
export const LAST_RELEASE: Release = '0.6.0'

/** The commit of a release. */
export function commitOf(release: Release): string {
  return COMMITS[release]
}

/** The checkout of a release, which `.ci/tools releases` builds. */
export function rootOf(release: Release): string {
  return resolve('.cache/releases', COMMITS[release])
}

/** The program `keelson` of a release. */
export function mainOf(release: Release): string {
  return join(rootOf(release), 'dist/src/cli/main.js')
}

/** Test options that skip unless that release is built. */
export function needsRelease(release: Release): { skip: string | false } {
  return { skip: !existsSync(mainOf(release)) && `${release} is not built: run .ci/tools releases` }
}

/** Makes a user's project, with today's package installed. */
export function newProject(t: Test): string {
  const project = temporaryDir(t)
  mkdirSync(join(project, 'node_modules'))
  symlinkSync(resolve('.'), join(project, 'node_modules/keelson'))
  writeFileSync(join(project, 'package.json'), '{ "type": "module" }')
  return project
}

/** Compiles one file of a project under `strict`, and returns the compiler's complaints. */
export async function compile(t: Test, project: string, file: string): Promise<string> {
  const tsc = resolve('node_modules/typescript/bin/tsc')
  const flags = ['--module', 'nodenext', '--target', 'es2022', '--strict', '--skipLibCheck']
  const program = startProgram(t, process.execPath, [tsc, ...flags, file], { cwd: project })
  const { code } = await program.exited
  return code === 0 ? '' : `status ${code}: ${program.stdout}${program.stderr}`
}
