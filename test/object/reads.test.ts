import t from 'tap'
import { partOf, textIn } from '../../src/object/scheme/json.ts'
import { startApi } from './api-rig.ts'

// What clients count on when they read, though no schema tells of it.
t.setTimeout(120_000)

const MAPS = '/api/v1/namespaces/default/configmaps'
const metadata = { name: 'a' }

void t.test('an object is not read at a version that is yet to come', async (t) => {
  const api = await startApi(t)
  const made = await api.call('POST', MAPS, { metadata })
  const at = `${MAPS}/a?resourceVersion=${textIn(partOf(made, 'metadata'), 'resourceVersion')}`
  t.same(await api.call('GET', at), made)
  t.match(await api.call('GET', `${at}000`), {
    code: 504,
    details: { causes: [{ reason: 'ResourceVersionTooLarge' }] },
  })
})
