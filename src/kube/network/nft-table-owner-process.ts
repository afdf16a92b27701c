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
/** An nft that never answers must not hold up all later changes of the rules. */
const PATIENCE_MS = 60_000

/** An interactive nft that owns tables for as long as it runs. It ends with this process. */
export class NftTableOwnerProcess {
  /** Resolves when the tables are gone. */
  readonly ended: Promise<void>
  readonly #file: string
  readonly #child: ChildProcessByStdio<Writable, Readable, null>
  readonly #lines: AsyncIterator<string, undefined>

  /** Makes the tables that the steps add. Rejects if nft or the kernel knows no owners. */
  static async start(dir: string, steps: readonly string[]): Promise<NftTableOwnerProcess> {
    const owner = new NftTableOwnerProcess(dir)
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
    const timer = setTimeout(() => void this.stop(), PATIENCE_MS)
    try {
      await writeFile(this.#file, `${steps.join('\n')}\n`)
      this.#child.stdin.write(`include "./${FILE}"\n${QUESTION}\n`)
      await this.#awaitAnswer()
    } finally {
      clearTimeout(timer)
      await rm(this.#file, { force: true })
    }
  }

  /** Rejects with what nft has said before its answer, if that is an error or no answer comes. */
  async #awaitAnswer(): Promise<void> {
    let said = ''
    for (;;) {
      const { value: line } = await this.#lines.next()
      const isAnswer = line?.includes(ANSWER) === true
      if (isAnswer && !said.includes('Error: ')) return
      if (isAnswer || line === undefined) {
        throw new ProgramError(`nft failed: ${said.trim() || 'it ended without a message'}`)
      }
      said += `${line}\n`
    }
  }
}
