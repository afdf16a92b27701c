import { textIn, valueAt } from '../../../../src/kube/api/json.ts'
import type { JsonObject, JsonValue } from '../../../../src/proto/index.ts'
import type { Answer, Caller } from '../../differential/caller.ts'

/** The core resources of the namespace that the cases work in. */
export const HERE = '/api/v1/namespaces/here'
export const MERGE = { 'content-type': 'application/merge-patch+json' }
export const CONTAINERS = [{ name: 'c', image: 'i' }]

/** A server without controllers on which cases run: kube-apiserver or Keelson. */
export interface Stage {
  readonly admin: Caller
  readonly callerFor: (name: string, groups: readonly string[]) => Promise<Caller>
  /** Resolves when the server's caches show all writes. */
  readonly settle: () => Promise<void>
}

/** The title of a case, and what the server answered. */
export type Line = readonly [title: string, answer: JsonValue]

/** Cases that run in order on one stage. */
export type Cases = (stage: Stage) => AsyncGenerator<Line>

/** Runs cases, and masks what differs from one server or run to the next. */
export async function linesOf(cases: Cases, stage: Stage): Promise<readonly Line[]> {
  const lines: Line[] = []
  for await (const line of cases(stage)) {
    const text = JSON.stringify(line)
      .replaceAll(/[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12}/g, 'UID')
      .replaceAll(/https:\/\/kubernetes\.default\.svc(\.cluster\.local)?/g, 'ISSUER')
    lines.push(JSON.parse(text) as Line)
  }
  return lines
}

/** The status code, with the message of a refusal. */
export function outcome({ code, body }: Answer): string {
  return code < 300 ? String(code) : `${code} ${textIn(body, 'message')}`
}

/** Creates an object of this name, with more fields. */
export function create(
  { admin }: Stage,
  path: string,
  name: string,
  fields: object = {},
): Promise<JsonObject> {
  return admin.must('POST', path, { metadata: { name }, ...fields })
}

/** The `boundObjectRef` of an object. */
export function referenceTo(object: JsonObject): JsonObject {
  const { name = '', uid = '' } = valueAt(object, 'metadata') as JsonObject
  return { apiVersion: 'v1', kind: textIn(object, 'kind'), name, uid }
}
