import { errorText, hostAndPort } from '../../../base/index.ts'
import type { JsonObject } from '../../../proto/index.ts'
import { isObject } from '../../api/json.ts'
import { parseJson } from '../../api/nesting.ts'

/** The HTTP response of a webhook. */
export interface WebhookReply {
  readonly status: number
  readonly type: string
  readonly text: string
}

const QUOTED_CHARACTERS_MAX = 2048
const UNTRUSTED = /^(UNABLE_TO_(GET_ISSUER|VERIFY_LEAF)|(DEPTH_ZERO_)?SELF_SIGNED)/

/** client-go's texts for the status codes whose body it does not quote. */
const STATUS_TEXTS: Readonly<Record<number, string>> = {
  400: 'the server rejected our request for an unknown reason',
  401: 'the server has asked for the client to provide credentials',
  404: 'the server could not find the requested resource',
  405: 'the server does not allow this method on the requested resource',
  409: 'the server reported a conflict',
  422: 'the server rejected our request due to an error in our request',
  429: 'the server has received too many requests and has asked us to try again later',
  503: 'the server is currently unable to handle the request',
}

/** Returns the JSON object of a 2xx response. Throws for any other response. */
export function readAnswer(reply: WebhookReply): JsonObject {
  if (reply.status < 200 || reply.status > 299) throw new Error(statusText(reply))
  const answer = parseJson(reply.text)
  if (isObject(answer)) return answer
  throw new Error('the response is not a JSON object')
}

function statusText({ status, type, text }: WebhookReply): string {
  const isText = type === '' || type.startsWith('text/')
  const body = isText ? text.slice(0, QUOTED_CHARACTERS_MAX).trim() : 'unknown'
  const known = status === 403 ? body : STATUS_TEXTS[status]
  if (known !== undefined) return known
  return status >= 500
    ? `an error on the server (${JSON.stringify(body)}) has prevented the request from succeeding`
    : `the server responded with the status code ${status} but did not return more information`
}

/** Why a call failed. Installers look for Go's texts of the two most common causes. */
export function failureText(error: unknown): string {
  const { code = '', address, port } = error as { code?: string; address?: string; port?: number }
  if (code === 'ECONNREFUSED' && address !== undefined && port !== undefined) {
    return `dial tcp ${hostAndPort(address, port)}: connect: connection refused`
  }
  if (!UNTRUSTED.test(code)) return errorText(error)
  return 'tls: failed to verify certificate: x509: certificate signed by unknown authority'
}
