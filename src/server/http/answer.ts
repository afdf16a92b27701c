/** An HTTP response. */
export interface Answer {
  readonly status: number
  readonly type: string
  readonly body: string
  readonly allow?: string
}

/** A plain text response. */
export function text(status: number, body: string): Answer {
  return { status, type: 'text/plain; charset=utf-8', body }
}

/** An HTML response. */
export function html(body: string): Answer {
  return { status: 200, type: 'text/html; charset=utf-8', body }
}

/** A JSON response. */
export function json(value: unknown): Answer {
  return { status: 200, type: 'application/json', body: JSON.stringify(value) }
}

/** The 405 for any method other than GET. */
export function onlyGet(): Answer {
  return { ...text(405, 'Method Not Allowed\n'), allow: 'GET' }
}

/** The 404 for an unknown path. */
export function notFound(): Answer {
  return text(404, '404 page not found\n')
}
