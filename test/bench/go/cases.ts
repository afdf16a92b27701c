import type { Case } from '../case.ts'
import { KEYS } from '../load/loads.ts'
import { ratio } from '../marks.ts'
import { goGets, goPuts, startForTool, whenCold, whenWarm } from './measure.ts'

const KB = 1024

/** Small values come first, so that the history of large ones does not burden them. */
const LOADS: readonly (Pick<Case, 'name' | 'prepare' | 'marks'> & { readonly keys?: number })[] = [
  {
    name: 'put of 256 B, 100 clients',
    prepare: whenWarm(goPuts(256, 100), 3000),
    marks: { cpu: ratio(0.55, 0.25), rss: ratio(1.6, 1) },
  },
  {
    name: 'get, 100 clients',
    prepare: whenWarm(goGets(100), 6000),
    marks: { cpu: ratio(0.3, 0.15) },
  },
  {
    name: 'put, 1 client, warm',
    prepare: whenWarm(goPuts(256, 1), 400),
    marks: { p50: ratio(1, 0.8), cpu: ratio(1, 0.6) },
  },
  {
    name: 'put of 2 KB, 100 clients',
    prepare: whenWarm(goPuts(2 * KB, 100), 2000),
    marks: { cpu: ratio(0.5, 0.25) },
  },
  {
    name: 'put of 8 KB, 100 clients',
    prepare: whenWarm(goPuts(8 * KB, 100), 1000),
    marks: { cpu: ratio(0.6, 0.4) },
  },
  {
    name: 'put of 64 KB, 10 clients',
    prepare: whenWarm(goPuts(64 * KB, 10), 150),
    marks: { cpu: ratio(0.8, 0.25) },
  },
  {
    name: 'put, 1 client, cold',
    keys: 0,
    prepare: whenCold(goPuts(256, 1), 400),
    marks: { p50: ratio(1.2, 1), cpu: ratio(1.4, 1) },
  },
]

/** The cases of etcd's own `benchmark` tool over all endpoints: plain, and with mutual TLS. */
export const GO_CASES: readonly Case[] = [false, true].flatMap((hasTls) =>
  LOADS.map((load) => ({
    members: 3,
    keys: KEYS,
    quick: false,
    hasTls,
    start: startForTool,
    ...load,
    name: `Go ${load.name}, ${hasTls ? 'TLS' : 'plain'}`,
  })),
)
