import { CtlError } from '../ctl-error.ts'

/** Parses comma-separated peer URLs. Throws CtlError with etcd's message for an invalid one. */
export function readPeerUrls(given: string): string[] {
  const urls = given.split(',').map((part) => part.trim())
  for (const url of urls) {
    const [, scheme = '', host = '', path = ''] = /^(\w+):\/\/([^/]*)(.*)$/.exec(url) ?? []
    if (scheme === 'unix' || scheme === 'unixs') continue
    if (scheme !== 'http' && scheme !== 'https') {
      throw new CtlError('failed', `URL scheme must be http, https, unix, or unixs: ${url}`)
    }
    if (!/:\d*$/.test(host)) {
      throw new CtlError('failed', `URL address does not have the form "host:port": ${url}`)
    }
    if (path !== '') throw new CtlError('failed', `URL must not contain a path: ${url}`)
  }
  return urls
}
