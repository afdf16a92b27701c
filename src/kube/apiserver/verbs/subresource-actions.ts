import type { JsonObject } from '../../../proto/index.ts'
import { onlyMasters } from '../authz/authorize.ts'
import { nameOf, uidOf } from '../../api/metadata.ts'
import { partOf } from '../../api/json.ts'
import { metaAnswer } from '../http/response.ts'
import { ApiError, invalid, notFound } from '../api-error.ts'
import { bindingProblems, bound } from './bind-pod.ts'
import { pathOf, type Call } from '../http/request.ts'
import { deleteObject } from './delete-object.ts'
import { readDeleteOptions } from './delete-verbs.ts'
import { spendBudget } from './disruption-budget.ts'
import { givenObject, inNamespace } from './request-object.ts'
import { askNode } from './node-calls.ts'
import { reviews } from './reviews.ts'
import { requestToken } from './token-request.ts'
import {
  answered,
  timeIn,
  writeTarget,
  writtenAnswer,
  type Outcome,
  type World,
} from '../context.ts'
import { changeObject } from './write-object.ts'

type Act = (world: World, call: Call) => Promise<Outcome>

const DONE: JsonObject = {
  kind: 'Status',
  apiVersion: 'v1',
  metadata: {},
  status: 'Success',
  code: 201,
}

/** By subresource. */
const ACTS: Readonly<Record<string, Act>> = { binding: bind, eviction: evict, token }

/** Handles an action subresource, such as `binding`, `eviction`, `token` or `exec`. */
export async function act(world: World, call: Call): Promise<Outcome> {
  const known = ACTS[call.target.subresource]
  if (known !== undefined) return known(world, call)
  return answered(await askNode(world, call, await existing(world, call)))
}

async function bind(world: World, asked: Call): Promise<Outcome> {
  const { object } = await givenObject(asked)
  const binding = inNamespace(asked, object)
  const name = asked.target.name || nameOf(binding)
  if (name === '') throw new ApiError('BadRequest', 'Name parameter required.')
  const call = { ...asked, target: { ...asked.target, name } }
  checkName(call, binding)
  const problems = bindingProblems(binding)
  if (problems.length > 0) throw invalid({ group: '', kind: 'Binding' }, name, problems)
  const time = timeIn(world, 0)
  const next = (pod: JsonObject): JsonObject => bound(pod, binding, time)
  await changeObject(world.store, writeTarget(world, call), undefined, next)
  return answered(metaAnswer(201, DONE, call.form))
}

async function evict(world: World, call: Call): Promise<Outcome> {
  const { object } = await givenObject(call)
  checkName(call, object)
  const options = readDeleteOptions(world, call, partOf(object, 'deleteOptions'))
  const target = { ...writeTarget(world, call), isDryRun: options.isDryRun }
  let counted = ''
  const admit = async (pod: JsonObject): Promise<void> => {
    // On a retry the pod may have become subject to a budget, or been replaced under the same name.
    if (counted !== uidOf(pod) && (await spendBudget(world, pod, target))) counted = uidOf(pod)
  }
  await deleteObject(world.store, target, options, admit)
  return answered(metaAnswer(201, DONE, call.form))
}

function checkName({ target, kind }: Call, object: JsonObject): void {
  const given = nameOf(object)
  if (given === target.name) return
  const served = kind.subresources.find(({ name }) => name === target.subresource)
  const message = `name in URL does not match name in ${served?.kind ?? kind.kind} object`
  throw new ApiError('BadRequest', message)
}

async function token(world: World, call: Call): Promise<Outcome> {
  const { object } = await givenObject(call)
  const answer = await requestToken(world, await existing(world, call), object)
  return answered(writtenAnswer(world, call, answer, true))
}

async function existing({ store }: World, call: Call): Promise<JsonObject> {
  const stored = await store.read(pathOf(call))
  if (stored === undefined) throw notFound(call.kind, call.target.name)
  return stored.read()
}

/** Handles the creation of a review, such as a TokenReview. Nothing is stored. */
export async function review(world: World, call: Call): Promise<Outcome> {
  const { object } = await givenObject(call)
  const asker = { user: call.user, allows: onlyMasters, tokens: world.tokens }
  const answer = await reviews[call.kind.kind]?.(object, asker)
  if (answer === undefined) throw new ApiError('MethodNotAllowed', 'nobody answers this yet')
  return answered(writtenAnswer(world, call, answer, true))
}
