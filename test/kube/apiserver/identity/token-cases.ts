import { decodeJwt } from 'jose'
import { textOf, valueAt } from '../../../../src/kube/api/json.ts'
import type { JsonObject, JsonValue } from '../../../../src/proto/index.ts'
import {
  CONTAINERS,
  create,
  HERE,
  MERGE,
  outcome,
  referenceTo,
  type Line,
  type Stage,
} from './stage.ts'

export const TOKEN_RECORDING = 'test/kube/apiserver/identity/tokens.jsonl'

const ACCOUNTS = `${HERE}/serviceaccounts`
const PODS = `${HERE}/pods`
const NODES = '/api/v1/nodes'

/** Token requests and reviews, and the verbs of ServiceAccounts. */
export async function* tokenCases(stage: Stage): AsyncGenerator<Line> {
  await create(stage, '/api/v1/namespaces', 'here')
  for (const name of ['robot', 'other']) await create(stage, ACCOUNTS, name)
  await stage.settle()
  yield* requests(stage)
  yield* endings(stage)
  yield* accountVerbs(stage)
}

function createPod(stage: Stage, name: string, spec: object = {}): Promise<JsonObject> {
  return create(stage, PODS, name, {
    spec: { serviceAccountName: 'robot', containers: CONTAINERS, ...spec },
  })
}

async function* requests(stage: Stage): AsyncGenerator<Line> {
  const node = referenceTo(await create(stage, NODES, 'n'))
  const secret = referenceTo(await create(stage, `${HERE}/secrets`, 's'))
  const pod = referenceTo(await createPod(stage, 'placed', { nodeName: 'n' }))
  const bound = (boundObjectRef: object, more = {}) => ({ spec: { boundObjectRef, ...more } })
  const toPod = async (name: string, spec = {}) =>
    bound(referenceTo(await createPod(stage, name, spec)))
  const bodies = {
    unbound: { spec: {} },
    'for ten minutes': { spec: { expirationSeconds: 600 } },
    'for too short a time': { spec: { expirationSeconds: 599 } },
    'for too long a time': { spec: { expirationSeconds: 2 ** 32 + 1 } },
    'for another audience': { spec: { audiences: ['vault', 'bank'] } },
    'under another name': { metadata: { name: 'other' }, spec: {} },
    'for an earlier account': { metadata: { uid: 'earlier' }, spec: {} },
    'bound to a pod on a node': bound(pod),
    'as the automatic volume asks': bound(pod, { expirationSeconds: 3607 }),
    'as long, for another audience': bound(pod, { expirationSeconds: 3607, audiences: ['vault'] }),
    'bound to a pod without a node': await toPod('pending'),
    'bound to a pod on a missing node': await toPod('lost', { nodeName: 'missing' }),
    "bound to another account's pod": await toPod('foreign', { serviceAccountName: 'other' }),
    'bound to a pod without a uid': bound({ ...pod, uid: undefined }),
    'bound to an earlier pod': bound({ ...pod, uid: 'earlier' }),
    'bound to a missing pod': bound({ ...pod, name: 'missing' }),
    'bound to a Secret': bound(secret),
    'bound to a node': bound(node),
    'bound to a missing node': bound({ ...node, name: 'missing' }),
    'bound to a ConfigMap': bound({ ...secret, kind: 'ConfigMap' }),
    'bound to a pod of another group': bound({ ...pod, apiVersion: 'example.com/v1' }),
  }
  await stage.settle()
  for (const [title, body] of Object.entries(bodies)) {
    const answer = await stage.admin.call('POST', `${ACCOUNTS}/robot/token`, body)
    const token = textOf(valueAt(answer.body, 'status.token'))
    yield [`a token ${title}`, token === '' ? outcome(answer) : claimsOf(token)]
    if (token !== '') yield [`the review of a token ${title}`, await review(stage, token)]
  }
  const missing = await stage.admin.call('POST', `${ACCOUNTS}/missing/token`, { spec: {} })
  yield ['a token of a missing account', outcome(missing)]
  const token = await issue(stage, 'robot', { audiences: ['vault', 'bank'] })
  yield ['a review for one of its audiences', await review(stage, token, ['bank', 'shop'])]
  yield ['the review of a text that is no token', await review(stage, 'text')]
}

/** Each token is reviewed only once, because kube-apiserver remembers a success for 10 s. */
async function* endings(stage: Stage): AsyncGenerator<Line> {
  const spec = { serviceAccountName: 'robot', containers: CONTAINERS }
  const kinds = [
    [ACCOUNTS, {}],
    [PODS, { spec }],
    [`${HERE}/secrets`, {}],
    [NODES, {}],
  ] as const
  for (const [path, fields] of kinds) {
    for (const fate of ['deleted', 'replaced', 'held']) {
      const metadata = { name: fate, finalizers: fate === 'held' ? ['example.com/hold'] : [] }
      const object = await create(stage, path, fate, { ...fields, metadata })
      const token = await (path === ACCOUNTS
        ? issue(stage, fate, {})
        : issue(stage, 'robot', { boundObjectRef: referenceTo(object) }))
      await stage.admin.must('DELETE', `${path}/${fate}`)
      if (fate === 'replaced') await create(stage, path, fate, fields)
      await stage.settle()
      const { authenticated = false, error = '' } = await review(stage, token)
      yield [`a token whose ${textOf(object['kind'])} was ${fate}`, { authenticated, error }]
    }
  }
  const pod = await createPod(stage, 'stranded', { nodeName: 'n' })
  const token = await issue(stage, 'robot', { boundObjectRef: referenceTo(pod) })
  await stage.admin.must('DELETE', `${NODES}/n`)
  await stage.settle()
  yield ["a token whose pod's node was deleted", await review(stage, token)]
}

async function* accountVerbs({ admin }: Stage): AsyncGenerator<Line> {
  const one = `${ACCOUNTS}/verbs`
  const all = `${ACCOUNTS}?labelSelector=case=verbs`
  const metadata = { name: 'verbs', labels: { case: 'verbs' } }
  const steps: readonly Parameters<typeof admin.call>[] = [
    ['POST', ACCOUNTS, { metadata }],
    ['PATCH', one, { automountServiceAccountToken: false }, MERGE],
    ['PUT', one, { metadata, automountServiceAccountToken: true }],
    ['GET', one],
    ['GET', all],
    ['DELETE', one],
    ['POST', ACCOUNTS, { metadata }],
    ['DELETE', all],
    ['GET', all],
  ]
  for (const [at, step] of steps.entries()) {
    const { code, body } = await admin.call(...step)
    const { kind = '', items, automountServiceAccountToken: mounts = null } = body
    const count = Array.isArray(items) ? items.length : null
    yield [`account step ${at}: ${step[0]}`, { code, kind, count, mounts }]
  }
}

async function issue({ admin }: Stage, account: string, spec: object): Promise<string> {
  const answer = await admin.must('POST', `${ACCOUNTS}/${account}/token`, { spec })
  return textOf(valueAt(answer, 'status.token'))
}

async function review({ admin }: Stage, token: string, audiences?: string[]): Promise<JsonObject> {
  const path = '/apis/authentication.k8s.io/v1/tokenreviews'
  return (await admin.must('POST', path, { spec: { token, audiences } }))['status'] as JsonObject
}

/** The claims, with times in seconds since the token was issued. */
function claimsOf(token: string): JsonValue {
  const claims = decodeJwt(token)
  const text = JSON.stringify(claims, (_, value: unknown) =>
    typeof value === 'number' ? value - (claims.iat ?? 0) : value,
  )
  return JSON.parse(text) as JsonValue
}
