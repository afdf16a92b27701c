/** An HTTP response. */
export interface MemberHttpResponse {
  readonly status: number
  readonly type: string
  readonly body: string
  readonly allow?: string
}

/** A plain text response. */
export function text(status: number, body: string): MemberHttpResponse {
  return { status, type: 'text/plain; charset=utf-8', body }
}

/** An HTML response. */
export function html(body: string): MemberHttpResponse {
  return { status: 200, type: 'text/html; charset=utf-8', body }
}

/** A JSON response. */
export function json(value: unknown): MemberHttpResponse {
  return { status: 200, type: 'application/json', body: JSON.stringify(value) }
}

/** The 405 for any method other than GET. */
export function onlyGet(): MemberHttpResponse {
  return { ...text(405, 'Method Not Allowed\n'), allow: 'GET' }
}

/** The 404 for an unknown path. */
export function notFound(): MemberHttpResponse {
  return text(404, '404 page not found\n')
}
