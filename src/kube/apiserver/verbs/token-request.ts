import type { JsonObject, JsonValue } from '../../../proto/index.ts'
import { boundPath, ISSUER, type BoundObject } from '../authn/tokens.ts'
import { metadataOf, nameOf, uidOf } from '../../api/metadata.ts'
import { invalidValue, type Problem } from '../validation/problem.ts'
import { isObject, partOf, textIn } from '../../api/json.ts'
import { ApiError } from '../api-error.ts'
import { newUid } from '../../api/objects/generate-name.ts'
import { timeIn, type ApiContext } from '../context.ts'

const SECONDS_MIN = 600
const SECONDS_MAX = 2 ** 32
const KINDS = ['Pod', 'Secret', 'Node'] as const

/** Issues a service account token for a TokenRequest. Throws `ApiError`. */
export async function requestToken(
  context: ApiContext,
  account: JsonObject,
  request: JsonObject,
): Promise<JsonObject> {
  const spec = partOf(request, 'spec')
  const asked = spec['audiences']
  const audiences = Array.isArray(asked) && asked.length > 0 ? (asked as string[]) : [ISSUER]
  const seconds = Number(spec['expirationSeconds'] ?? 3600)
  const problem = expirationProblem(seconds)
  if (problem !== undefined) throw refused(problem)
  const namespace = textIn(metadataOf(account), 'namespace')
  const boundTo = await boundObject(context, namespace, spec['boundObjectRef'])
  const token = await context.tokens.issue({
    namespace,
    name: nameOf(account),
    uid: uidOf(account),
    audiences,
    seconds,
    id: newUid(context.random),
    bound: boundTo,
  })
  return {
    kind: 'TokenRequest',
    apiVersion: 'authentication.k8s.io/v1',
    metadata: { name: nameOf(account), namespace, creationTimestamp: timeIn(context, 0) },
    spec: { ...spec, audiences, expirationSeconds: seconds },
    status: { token, expirationTimestamp: timeIn(context, seconds) },
  }
}

function expirationProblem(seconds: number): Problem | undefined {
  const field = 'spec.expirationSeconds'
  if (seconds < SECONDS_MIN) {
    return invalidValue(field, seconds, 'may not specify a duration less than 10 minutes')
  }
  if (seconds <= SECONDS_MAX) return undefined
  return invalidValue(field, seconds, 'may not specify a duration larger than 2^32 seconds')
}

function refused({ field, message, reason }: Problem): ApiError {
  const what = 'TokenRequest.authentication.k8s.io "" is invalid'
  return new ApiError('Invalid', `${what}: ${field}: ${message}`, {
    group: 'authentication.k8s.io',
    kind: 'TokenRequest',
    causes: [{ reason, message, field }],
  })
}

/** Resolves `boundObjectRef`. The object must exist, and match the UID if one is given. */
async function boundObject(
  { store }: ApiContext,
  namespace: string,
  reference: JsonValue | undefined,
): Promise<BoundObject | undefined> {
  if (!isObject(reference)) return undefined
  const given = textIn(reference, 'kind')
  const name = textIn(reference, 'name')
  const kind = KINDS.find((one) => one === given)
  if (kind === undefined) {
    throw new ApiError('BadRequest', `cannot bind token for serviceaccount to a ${given}`)
  }
  const stored = await store.read(boundPath(kind, namespace, name))
  const plural = `${kind.toLowerCase()}s`
  if (stored === undefined) throw new ApiError('NotFound', `${plural} "${name}" not found`)
  const uid = uidOf(stored.read())
  const seen = textIn(reference, 'uid')
  if (seen === '' || seen === uid) return { kind, name, uid }
  const why = `the UID in the bound object reference (${seen}) does not match the UID in record`
  const message = `Operation cannot be fulfilled on ${plural} "${name}": ${why}`
  throw new ApiError('Conflict', message)
}
