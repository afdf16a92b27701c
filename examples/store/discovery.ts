// Services that find each other. Start several: each greets all that run, and again when one comes
// or goes.
//
//   node examples/store/discovery.ts NAME [HOST:PORT...]
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { connect } from 'keelson'

const [name = `process ${process.pid}`, ...given] = process.argv.slice(2)
const endpoints =
  given.length > 0 ? given : ['127.0.0.1:2379', '127.0.0.1:22379', '127.0.0.1:32379']

await using server = createServer((_request, response) => response.end(name))
await once(server.listen(0, '127.0.0.1'), 'listening')
const { port } = server.address() as AddressInfo

await using client = connect({ endpoints })
// After Ctrl-C, the end of this block removes the endpoint. After a crash, its TTL does.
await using _registration = await client.register('services/greeter', `127.0.0.1:${port}`, {
  ttl: 5,
})
await using greeters = await client.discover('services/greeter')
process.once('SIGINT', () => greeters.close())

for await (const _change of greeters.changes()) {
  const answers = await Promise.all(Array.from(greeters.values(), ({ address }) => greet(address)))
  console.log('answers from:', answers.toSorted().join(', '))
}

async function greet(address: string): Promise<string> {
  try {
    const response = await fetch(`http://${address}`, { signal: AbortSignal.timeout(5000) })
    return await response.text()
  } catch {
    return `nobody at ${address}`
  }
}
