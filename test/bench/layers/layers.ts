// `npm run bench -- --layers`: what each layer of a member adds to the cost of a lone put.
import { fileURLToPath } from 'node:url'
import type { Contender } from '../../harness/store/contender.ts'
import { GO_CASES } from '../go/cases.ts'
import type { Case } from '../case.ts'

const SERVER = fileURLToPath(new URL('server.ts', import.meta.url))

/** What each partial member adds to the one before it. A whole member adds metrics and timers. */
export const LAYERS = {
  grpc: 'TLS, gRPC and one synced write at a majority',
  raft: "Raft's core and transport",
  log: 'the Raft log in place of that write',
  apply: "the member's loop, the state and etcd's services",
} as const

/** The partial members, from the barest. They serve only the benchmark, and survive no fault. */
export const PARTIAL_MEMBERS: readonly Contender[] = Object.keys(LAYERS).map((layer) => ({
  name: 'layers',
  version: `up to ${layer}`,
  command: [process.execPath, SERVER, layer],
}))

/** The load whose cost is divided. */
export const LONE_PUT: readonly Case[] = GO_CASES.filter(({ name }) =>
  /1 client, warm, TLS/.test(name),
)
