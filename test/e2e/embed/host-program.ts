// A user's program around an embedded member. Its argument is the options as JSON. It runs the
// commands that it reads, one JSON array a line, and prints each result as one line of JSON.
import { existsSync, readFileSync, writeSync } from 'node:fs'
import { getPriority } from 'node:os'
import { createInterface } from 'node:readline'
import { cachedDataVersionTag } from 'node:v8'
import type { EmbeddedStore, EmbedOptions } from '../../../src/store/embed/index.ts'

const input = createInterface({ input: process.stdin })
let started: EmbeddedStore | undefined

function store(): EmbeddedStore {
  if (started === undefined) throw new Error('the member has not started')
  return started
}

const COMMANDS = {
  start: async () => {
    const { embed } = await import('../../../src/store/embed/index.ts')
    started = await embed(JSON.parse(process.argv[2] ?? '') as EmbedOptions)
    return started.clientUrls
  },
  put: async (key: string, value: string) => (await store().put(key, value)).revision,
  get: async (key: string) => (await store().get(key))?.valueText,
  /** Writes until a write fails, and returns the number of those that succeeded. */
  fill: async () => {
    for (let count = 0; ; count++) {
      const put = store().put(`fill/${count}`, crypto.getRandomValues(new Uint8Array(60_000)))
      if ((await put.catch(() => undefined)) === undefined) return count
    }
  },
  status: async () => {
    const { isLeader, raftTerm } = await store().status(store().endpoints.join())
    return { isLeader, raftTerm }
  },
  /** Blocks the thread until a file exists. */
  spin: (file: string) => {
    writeSync(2, 'spinning\n')
    while (!existsSync(file));
  },
  /** What a library could change in its process. The tag is a hash of V8's flags. */
  settings: () => ({
    listeners: process.eventNames().map((name) => [String(name), process.listenerCount(name)]),
    signals: readFileSync('/proc/self/status', 'utf8').match(/^Sig(Ign|Cgt).*/gm),
    flags: cachedDataVersionTag(),
    env: process.env,
    title: process.title,
    cwd: process.cwd(),
    priority: getPriority(),
    exitCode: process.exitCode,
    globals: Reflect.ownKeys(globalThis).map(String),
  }),
  stopped: async () => (await store().stopped)?.code,
  close: () => store().close(),
  /** Leaves the process without a handle of the program's own. */
  leave: () => {
    input.close()
    process.stdin.destroy()
  },
  /** Exits in the middle of many writes. */
  exit: async () => {
    await Promise.any(Array.from({ length: 500 }, (_, at) => store().put(`late/${at}`, 'value')))
    process.exit(7)
  },
}

/** The commands by name, for the types of the tests. */
export type HostCommands = typeof COMMANDS

for await (const line of input) {
  const [name, ...args] = JSON.parse(line) as [keyof HostCommands, ...string[]]
  try {
    const command: (...args: string[]) => unknown = COMMANDS[name]
    console.log(JSON.stringify({ result: await command(...args) }))
  } catch (error) {
    console.log(JSON.stringify({ error: String(error) }))
  }
}
