import { text } from 'node:stream/consumers'
import { errorText, sleep } from '../../../base/index.ts'
import { partOf, textIn } from '../../../kube/api/json.ts'
import { collectionPath } from '../../../kube/client/kube-client.ts'
import type { KubeTransport } from '../../../kube/client/transport.ts'
import type { JsonObject } from '../../../proto/index.ts'
import { failureCodeOf, type AppliedObject, type ObjectToApply } from '../../protocol/index.ts'
import {
  effectOf,
  namesMissingObject,
  requestOf,
  writeOnLatest,
  type ObjectWriteApi,
  warningsIn,
} from '../../writes/index.ts'
import { CallError, type ConsoleActionHandler } from '../call.ts'
import { fieldsOf } from '../http/messages.ts'
import { flag, invalid } from '../store/params.ts'
import { checkPath, type ConsoleKubeAccess } from './access.ts'
import { checkName, clientOf, explaining, targetOf } from './insight.ts'

/** The API serves a new kind, and its admission sees a new object, shortly after the write. */
const NEW_OBJECT = { attempts: 25, pauseMs: 200 }
const REQUEST_MS = 60_000

/** The object has another version than the one that was read. */
class StaleWrite extends CallError {}

/** "Apply YAML", as a long action. */
export const applyObjects: ConsoleActionHandler<'kube.apply', ConsoleKubeAccess> = (
  params,
  access,
) => {
  const { objects } = params
  const verb = flag(params.isForced, 'isForced') ? 'force' : 'apply'
  if (!Array.isArray(params.objects)) throw invalid('the objects', 'a list')
  const api = writeApi(access.transport)

  const applyOne = async (object: ObjectToApply, signal: AbortSignal): Promise<AppliedObject> => {
    const { apiVersion, kind, name, body, reviewed } = object
    const { resource, namespace } = await targetOf(clientOf({ ...access, signal }), {
      ...object,
      name: name || 'generated',
    })
    const collection = collectionPath(resource, { namespace })
    const write = name
      ? ({ verb, path: `${collection}/${encodeURIComponent(checkName(name))}`, body } as const)
      : ({ verb: 'create', path: collection, body } as const)
    signal.throwIfAborted()
    const outcome = await writeOnLatest(api, write, reviewed)
    const given = textIn(partOf(outcome.after, 'metadata'), 'name')
    const { warnings } = outcome
    return { apiVersion, kind, namespace, name: given, effect: effectOf(outcome), warnings }
  }

  const applyPatiently = async (
    object: ObjectToApply,
    signal: AbortSignal,
  ): Promise<AppliedObject> => {
    for (let attempt = 1; ; attempt++) {
      try {
        return await applyOne(object, signal)
      } catch (error) {
        if (signal.aborted && error === signal.reason) throw error
        const mayAppear =
          error instanceof CallError &&
          (error.code === 'notFound' || namesMissingObject(error.message))
        if (object.reviewed !== undefined || !mayAppear || attempt === NEW_OBJECT.attempts) {
          throw new CallError('invalid', `${object.kind} ${object.name}: ${errorText(error)}`)
        }
      }
      await sleep(access.clock, NEW_OBJECT.pauseMs)
    }
  }

  return {
    report: { applied: [], total: objects.length },
    run: explaining(async (tell, signal) => {
      const applied: AppliedObject[] = []
      for (const object of objects) {
        applied.push(await applyPatiently(object, signal))
        tell({ applied, total: objects.length })
      }
    }),
  }
}

function writeApi(transport: KubeTransport): ObjectWriteApi {
  const request = async (method: string, path: string, contentType?: string, body?: string) => {
    const headers = {
      accept: 'application/json',
      ...(contentType && { 'content-type': contentType }),
    }
    const response = await transport({
      method,
      path: checkPath(path),
      headers,
      body: body === undefined ? undefined : Buffer.from(body),
      signal: AbortSignal.timeout(REQUEST_MS),
    })
    const answer = fieldsOf(await text(response.body as AsyncIterable<Uint8Array>)) as JsonObject
    if (response.status >= 300) throw refusal(response.status, answer)
    return {
      after: answer,
      warnings: warningsIn([response.headers['warning'] ?? []].flat().join()),
    }
  }
  return {
    read: (path) =>
      request('GET', path).then(
        ({ after }) => after,
        (error: unknown) => {
          if (error instanceof CallError && error.code === 'notFound') return undefined
          throw error
        },
      ),
    send(write) {
      const { method, path, contentType, body } = requestOf(write, false)
      return request(method, path, contentType, body)
    },
    isStale: (error) => error instanceof StaleWrite,
  }
}

function refusal(status: number, answer: JsonObject): CallError {
  const message = textIn(answer, 'message') || `the Kubernetes API returned HTTP status ${status}`
  // A conflict between field managers lists the fields as its causes.
  const isStale = status === 409 && partOf(answer, 'details')['causes'] === undefined
  return new (isStale ? StaleWrite : CallError)(failureCodeOf(status), message)
}
