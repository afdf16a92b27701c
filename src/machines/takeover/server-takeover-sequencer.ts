// Several servers stop one after another, and the first of the list stops last. So that one belongs
// to the last quorum, and its store has every acknowledged write.
import { createHmac } from 'node:crypto'
import { once } from 'node:events'
import { connect, createServer } from 'node:net'
import { text } from 'node:stream/consumers'
import { listText, sleep } from '../../base/index.ts'
import { realClock } from '../../os/index.ts'
import type { TakeoverServerAddress } from './old-machine.ts'

/** The servers tell each other their state here, so that they need not write to the old store. */
const TURNS_PORT = 2383
const POLL_MS = 250
const ANSWER_MS = 2000
const STATES = ['prepared', 'stopped'] as const

/** `stopped` means that the server's member of etcd has ended, and cannot start again. */
type ServerTakeoverState = (typeof STATES)[number]

/** This server's part in the order. */
export class ServerTakeoverSequencer {
  readonly #servers: readonly TakeoverServerAddress[]
  readonly #own: string
  readonly #key: Uint8Array
  readonly #tell: (progress: string) => void
  #state: ServerTakeoverState = 'prepared'

  /** `key` is a secret that all servers have. */
  constructor(
    servers: readonly TakeoverServerAddress[],
    own: string,
    key: Uint8Array,
    tell: (text: string) => void,
  ) {
    this.#servers = servers
    this.#own = own
    this.#key = key
    this.#tell = tell
  }

  /** Answers the other servers until this process ends. */
  async listen(): Promise<void> {
    const host = this.#servers.find(({ name }) => name === this.#own)?.ip
    const server = createServer((socket) => {
      socket.on('error', () => {}).unref()
      socket.end(this.#proofOf(this.#own, this.#state), () => socket.destroy())
    })
    await once(server.listen({ host, port: TURNS_PORT }).unref(), 'listening')
  }

  untilAllPrepared(): Promise<void> {
    return this.#until(this.#servers, STATES, (names) => {
      return `this machine is prepared; it waits for keelson takeover on ${names} (TCP ${TURNS_PORT})`
    })
  }

  untilOwnTurn(): Promise<void> {
    const later = this.#servers.slice(this.#servers.findIndex(({ name }) => name === this.#own) + 1)
    return this.#until(
      later,
      ['stopped'],
      (names) => `waiting for keelson takeover to stop ${names}`,
    )
  }

  announceStopped(): void {
    this.#state = 'stopped'
  }

  async #until(
    servers: readonly TakeoverServerAddress[],
    wanted: readonly ServerTakeoverState[],
    progressOf: (names: string) => string,
  ): Promise<void> {
    for (let told = ''; ; await sleep(realClock, POLL_MS)) {
      const answers = await Promise.all(servers.map(answerOf))
      const awaited = servers
        .map(({ name }) => name)
        .filter((name, at) => !wanted.some((state) => answers[at] === this.#proofOf(name, state)))
      if (awaited.length === 0) return
      const progress = progressOf(listText(awaited))
      if (progress !== told) this.#tell((told = progress))
    }
  }

  #proofOf(name: string, state: ServerTakeoverState): string {
    return createHmac('sha256', this.#key).update(`${name} is ${state}`).digest('hex')
  }
}

function answerOf({ ip: host }: TakeoverServerAddress): Promise<string> {
  const signal = AbortSignal.timeout(ANSWER_MS)
  return text(connect({ host, port: TURNS_PORT, signal })).catch(() => '')
}
