// A table with the flag `owner` belongs to the netlink socket that made it. No other program can
// change it, and `nft flush ruleset` passes it by. The kernel deletes it when the socket closes.
import { spawn, type ChildProcessByStdio } from 'node:child_process'
import { rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import type { Readable, Writable } from 'node:stream'
import { findProgram, ProgramError } from '../../os/index.ts'
import { applySteps } from './nft.ts'

/** nft takes each line of its input as one transaction, so a longer one comes from a file. */
const FILE = 'owned-tables.nft'
/** nft has no word for "done". It answers this command, which needs no kernel, with one line. */
const QUESTION = 'describe meta mark'
const ANSWER = 'meta expression, datatype mark'

/** An interactive nft that owns tables for as long as it runs. It ends with this process. */
export class TableOwner {
  /** Resolves when the tables are gone. */
  readonly ended: Promise<void>
  readonly #file: string
  readonly #child: ChildProcessByStdio<Writable, Readable, null>
  readonly #lines: AsyncIterator<string, undefined>

  /** Makes the tables that the steps add. Rejects if nft or the kernel knows no owners. */
  static async start(dir: string, steps: readonly string[]): Promise<TableOwner> {
    const owner = new TableOwner(dir)
    try {
      const owned = steps.map((step) => step.replace(/^add table .*/, '$& { flags owner; }'))
      await applySteps(owned, (part) => owner.#transact(part))
      return owner
    } catch (error) {
      await owner.stop()
      throw error
    }
  }

  private constructor(dir: string) {
    this.#file = join(dir, FILE)
    // One stream keeps errors ahead of the answer. Without a home, nft writes no history.
    this.#child = spawn('/bin/sh', ['-c', 'exec "$0" -i 2>&1', findProgram('nft') ?? 'nft'], {
      cwd: dir,
      env: { ...process.env, HOME: '/dev/null' },
      stdio: ['pipe', 'pipe', 'ignore'],
    })
    this.#child.stdin.on('error', () => undefined)
    this.#lines = createInterface(this.#child.stdout)[Symbol.asyncIterator]()
    this.ended = new Promise((resolve) => {
      this.#child.on('error', () => resolve()).once('close', () => resolve())
    })
  }

  /** Resolves when the tables are gone. */
  stop(): Promise<void> {
    this.#child.kill('SIGKILL')
    return this.ended
  }

  async #transact(steps: readonly string[]): Promise<void> {
    try {
      await writeFile(this.#file, `${steps.join('\n')}\n`)
      this.#child.stdin.write(`include "./${FILE}"\n${QUESTION}\n`)
      const said: string[] = []
      let line = (await this.#lines.next()).value
      for (; line?.includes(ANSWER) === false; line = (await this.#lines.next()).value)
        said.push(line)
      if (line !== undefined && !said.some((each) => each.includes('Error: '))) return
      throw new ProgramError(
        `nft failed: ${said.join('\n').trim() || 'it ended without a message'}`,
      )
    } finally {
      await rm(this.#file, { force: true })
    }
  }
}
