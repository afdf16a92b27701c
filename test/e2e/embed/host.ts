import { fileURLToPath } from 'node:url'
import type { Test } from 'tap'
import type { EmbedOptions } from '../../../src/store/embed/index.ts'
import { startProgram } from '../../harness/processes.ts'
import type { Program } from '../../harness/program.ts'
import { until } from '../../harness/until.ts'
import type { HostCommands } from './host-program.ts'

const SCRIPT = fileURLToPath(new URL('./host-program.ts', import.meta.url))

interface HostLaunch {
  readonly env?: NodeJS.ProcessEnv
  /** A command that runs the program, such as a shell that sets limits. */
  readonly wrapper?: readonly string[]
}

/** A process of `host-program.ts`, which ends with the test. */
export class Host {
  readonly program: Program
  #asked = 0

  constructor(t: Test, options: EmbedOptions, { env, wrapper = [] }: HostLaunch = {}) {
    const [command, ...args] = [...wrapper, process.execPath, SCRIPT, JSON.stringify(options)]
    this.program = startProgram(t, command, args, { typed: true, env })
  }

  /** Runs a command in the program. Rejects with its error, or if the program ends first. */
  async ask<Name extends keyof HostCommands>(
    name: Name,
    ...args: Parameters<HostCommands[Name]>
  ): Promise<Awaited<ReturnType<HostCommands[Name]>>> {
    const at = this.#asked++
    this.program.type(`${JSON.stringify([name, ...args])}\n`)
    const line = await until(`the program answers ${name}`, () => {
      return this.program.stdout.split('\n').slice(0, -1)[at] ?? void this.program.livePid()
    })
    const { result, error } = JSON.parse(line) as { result: never; error?: string }
    if (error !== undefined) throw new Error(error)
    return result
  }
}
