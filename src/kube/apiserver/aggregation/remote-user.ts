import { REMOTE } from '../../api/request-headers.ts'
import type { HeaderMap } from '../../client/transport.ts'
import type { User } from '../authn/user.ts'
import { headerText } from '../http/header-text.ts'

/** Returns the current client certificate with which extension API servers trust our headers. */
export type FrontProxy = () => { readonly cert: string; readonly key: string }

/**
 * Headers that are not forwarded: identity claims, credentials, and those meant for this server.
 */
const OWN = /^(x-remote-(user|uid|group|extra-.*)|impersonate-.*|authorization|host|expect)$/

/**
 * The headers for an extension API server: with the authenticated user, without its credentials.
 */
export function withUser(headers: HeaderMap, user: User): HeaderMap {
  const { name, uid = '', groups, extra = {} } = user
  const others = Object.entries(headers).filter(([header]) => !OWN.test(header))
  const more = Object.entries(extra).map(([key, values]) => {
    return [REMOTE.extra + headerName(key), values.map(headerText)] as const
  })
  return {
    ...Object.fromEntries([...others, ...more]),
    [REMOTE.user]: [headerText(name)],
    ...(uid === '' ? {} : { [REMOTE.uid]: [headerText(uid)] }),
    [REMOTE.group]: groups.map(headerText),
  }
}

/** Percent-encodes a key for use in a header name, as extension API servers expect. */
function headerName(key: string): string {
  return encodeURIComponent(key).replaceAll('(', '%28').replaceAll(')', '%29')
}
