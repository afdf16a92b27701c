import { test } from 'tap'
import { connect } from '../../../src/client/index.ts'
import { ProgramConnections } from '../../../src/store/embed/thread/program-connections.ts'
import { messagePortChannel } from '../../../src/rpc/http2/threads/index.ts'
import type { ServedClientApi } from '../../../src/store/process/components.ts'
import { until } from '../../harness/until.ts'

function apiAt(revision: number): ServedClientApi {
  const services = { 'etcdserverpb.KV': { Range: () => ({ header: { revision } }) } }
  return { services, receiveBytesMax: 1024, clientUrls: [] }
}

void test("the program's client waits for a member that restarts, and connects again", async (t) => {
  const connections = new ProgramConnections()
  let offered = 0
  const channel = messagePortChannel((port) => {
    offered += 1
    connections.accept(port)
  })
  const client = connect({ endpoints: ['unix:own'], openChannel: () => channel })
  t.teardown(() => client.close())
  const first = connections.serve(apiAt(1))
  t.match(await client.range('key'), { revision: 1 })
  await first.close()

  const reading = client.range('key', { timeoutMs: 60_000 })
  await until('a connection is refused', () => offered > 1)
  const second = connections.serve(apiAt(2))
  t.match(await reading, { revision: 2 })
  await second.close()
})
