// What a user's program and a web page do to a store. It runs where the store's address is reached.
import { readFileSync } from 'node:fs'
import { request } from 'node:http'
import { request as secureRequest } from 'node:https'
import { connect } from '../../../src/client/index.ts'

const [action, endpoint = '', bytes, caFile, pemFile] = process.argv.slice(2)
const pem = pemFile && readFileSync(pemFile, 'utf8')
const ca = caFile && readFileSync(caFile, 'utf8')
const VALUE = new Uint8Array(100_000)
await using store = connect({
  endpoints: [endpoint],
  ...(pem && { tls: { ca, cert: pem, key: pem } }),
})

/** Writes `bytes` with eight callers, and counts the writes that fail. */
async function write(keyAt: (at: number) => string): Promise<number> {
  let failed = 0
  let next = 0
  const caller = async () => {
    while (next * VALUE.length < Number(bytes)) {
      await store.put(keyAt(next++), VALUE).catch(() => (failed += 1))
    }
  }
  await Promise.all(Array.from({ length: 8 }, caller))
  return failed
}

const ACTIONS = {
  async overwrite() {
    const failed = await write(() => 'big/same')
    const revision = ((await store.get('big/same'))?.modRevision ?? 0) - 5
    const hasHistory = await store.get('big/same', { revision }).then(Boolean, () => false)
    return { failed, hasHistory }
  },
  fill: async () => ({ failed: await write((at) => `big/${at}`) }),
  async page() {
    // A browser sends such a request without asking first, and has no client certificate.
    const headers = { origin: 'https://evil.example', 'content-type': 'text/plain' }
    await new Promise((resolve) => {
      const send = ca ? secureRequest : request
      send(`${endpoint}/v3/kv/put`, { method: 'POST', headers, ca, agent: false }, (response) =>
        resolve(response.resume()),
      )
        .on('error', resolve)
        .end(JSON.stringify({ key: btoa('from-page'), value: btoa('1') }))
    })
    return { isWritten: (await store.get('from-page')) !== undefined }
  },
}

console.log(JSON.stringify(await ACTIONS[action as keyof typeof ACTIONS]()))
