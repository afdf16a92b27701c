import { readFile } from 'node:fs/promises'
import type { ServerResponse } from 'node:http'
import { pathToFileURL } from 'node:url'
import { packageFile } from '../../../base/packages/index.ts'
import { HttpRefusal } from './messages.ts'

const FOLDER = pathToFileURL(packageFile('dist/console/'))

/** The build puts a hash of their content into the names of scripts and styles. */
const HASHED = 'max-age=31536000, immutable'
const HEADERS = new Map([
  ['html', { 'content-type': 'text/html; charset=utf-8' }],
  ['svg', { 'content-type': 'image/svg+xml' }],
  ['js', { 'content-type': 'text/javascript; charset=utf-8', 'cache-control': HASHED }],
  ['css', { 'content-type': 'text/css; charset=utf-8', 'cache-control': HASHED }],
])

/** Sends a file of the built page. */
export async function sendPageFile(path: string, response: ServerResponse): Promise<void> {
  const name = path === '/' ? 'index.html' : path.slice(1)
  const headers = HEADERS.get(/^[\w-][\w.-]*\.(\w+)$/.exec(name)?.[1] ?? '')
  const content = headers && (await readFile(new URL(name, FOLDER)).catch(() => undefined))
  if (content === undefined) {
    throw new HttpRefusal(
      404,
      path === '/' ? 'the page is not built: run npm run build' : 'not found',
    )
  }
  response.writeHead(200, { ...headers, 'content-length': content.length }).end(content)
}
