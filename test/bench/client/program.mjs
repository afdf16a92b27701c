// A user's program, with one of the two libraries. It prints the microseconds of CPU that its whole
// process spends on one call or event:  program.mjs LIBRARY URL LOAD IN_FLIGHT MILLISECONDS
// It is JavaScript, so that the cost of a start includes no stripping of types.
const [library, url = '', load, inFlight, milliseconds] = process.argv.slice(2)
const KEY = 'bench/key'
const VALUE = 'v'.repeat(256)

// Both libraries read each value as text, as a program would.
async function keelson() {
  const { connect } = await import('keelson')
  const client = connect({ endpoints: [url] })
  return {
    get: async () => (await client.get(KEY))?.valueText,
    put: () => client.put(KEY, VALUE),
    watch: async (onValue) => {
      for await (const message of client.watch(KEY)) {
        if (message.type === 'events') for (const { kv } of message.events) onValue(kv.valueText)
      }
    },
  }
}

async function etcd3() {
  const { Etcd3 } = await import('etcd3')
  const client = new Etcd3({ hosts: url })
  return {
    get: () => client.get(KEY).string(),
    put: () => client.put(KEY).value(VALUE).exec(),
    watch: async (onValue) => {
      const watcher = await client.watch().key(KEY).create()
      watcher.on('put', ({ value }) => onValue(value.toString()))
    },
  }
}

const client = await (library === 'etcd3' ? etcd3() : keelson())
if (load === 'start') {
  await client.get()
  process.exit(0)
}

let done = 0
if (load === 'watch') void client.watch(() => done++)
else {
  const repeat = async () => {
    for (; ; done++) await (load === 'put' ? client.put() : client.get())
  }
  for (let caller = 0; caller < Number(inFlight); caller++) void repeat()
}

const pause = () => new Promise((resolve) => setTimeout(resolve, Number(milliseconds)))
// The first period lets V8 optimize.
await pause()
const before = { done, cpu: process.cpuUsage() }
await pause()
const { user, system } = process.cpuUsage(before.cpu)
process.stdout.write(String((user + system) / (done - before.done)), () => process.exit(0))
