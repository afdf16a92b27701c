import t from 'tap'
import { partOf } from '../../src/object/scheme/json.ts'
import { startApi } from './api-rig.ts'

// What clients count on when they write, though no schema tells of it.
t.setTimeout(120_000)

const HOME = '/api/v1/namespaces/default'
const MAPS = `${HOME}/configmaps`
const MERGE = 'application/merge-patch+json'
const APPLY = 'application/apply-patch+yaml'

const metadata = { name: 'a' }

void t.test('of a hundred who write one object at once nobody is refused', async (t) => {
  // A store that takes its time, so that all have read the same version.
  const api = await startApi(t, () => new Promise((go) => setTimeout(go, 20)))
  await api.call('POST', MAPS, { metadata })
  const replies = await Promise.all(
    Array.from({ length: 100 }, (_, at) => {
      const change = { data: { [`k${at}`]: 'v' } }
      return api.call('PATCH', `${MAPS}/a?fieldManager=m${at}`, change, at % 2 ? MERGE : APPLY)
    }),
  )
  t.equal(replies.filter(({ code }) => code !== undefined).length, 0)
  t.equal(Object.keys(partOf(await api.call('GET', `${MAPS}/a`), 'data')).length, 100)
})

void t.test('a switch is on however a language spells that', async (t) => {
  const api = await startApi(t)
  await api.call('POST', MAPS, { metadata, data: { k: 'old' } })
  t.match(await api.call('GET', `${MAPS}?watch=True&timeoutSeconds=1`), { type: 'ADDED' })
  t.match(await api.call('GET', `${MAPS}?watch=False`), { kind: 'ConfigMapList' })
  const [forced, config] = [`${MAPS}/a?fieldManager=m&force=`, { data: { k: 'new' } }]
  t.match(await api.call('PATCH', `${forced}0`, config, APPLY), { code: 409 })
  t.match(await api.call('PATCH', `${forced}True`, config, APPLY), config)
  t.match(await api.call('DELETE', `${MAPS}/a?orphanDependents=True`), {
    metadata: { finalizers: ['orphan'] },
  })
})
