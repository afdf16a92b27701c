// Three copies of one program hold the store themselves, and elect the one that does the work.
// Start each in a terminal of its own, and then end the leader. The data goes to ./data.
//
//   node examples/store/embedded.ts a|b|c [PORT PORT PORT]
import { setTimeout as sleep } from 'node:timers/promises'
import { values } from 'keelson'
import { embed } from 'keelson/embed'

const [name = 'a', a = '7101', b = '7102', c = '7103'] = process.argv.slice(2)
const cluster = {
  a: `http://127.0.0.1:${a}`,
  b: `http://127.0.0.1:${b}`,
  c: `http://127.0.0.1:${c}`,
}

console.log(`${name} starts, and waits until two of the three copies run`)
await using store = await embed({ name, cluster, dataDir: `data/${name}` })
const counters = store.typed('counters/', values.number)
const stop = new AbortController()
process.once('SIGINT', () => stop.abort())

console.log(`${name} campaigns`)
// If a failover interrupts the callback, `elect` campaigns again.
await store.elect(
  'leader',
  name,
  async ({ signal }) => {
    console.log(`${name} leads`)
    while (!signal.aborted) {
      const rounds = await counters.update('rounds', (before = 0) => before + 1, { signal })
      console.log(`${name} has finished round ${rounds}`)
      await sleep(1000, undefined, { signal })
    }
  },
  { ttl: 5, signal: stop.signal },
)
