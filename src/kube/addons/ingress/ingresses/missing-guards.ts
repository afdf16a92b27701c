// Annotations by which other controllers keep clients out, and which Keelson does not carry out.

/** The prefixes of ingress-nginx, Traefik, AWS, NGINX, HAProxy, Kong, APISIX and others. */
const FOREIGN_PREFIX = new RegExp(
  [
    /([\w-]+\.)?ingress\.kubernetes\.io/,
    /nginx\.(org|com)/,
    /haproxy\.(org|com)/,
    /haproxy-ingress\.github\.io/,
    /konghq\.com/,
    /k8s\.apisix\.apache\.org/,
    /ingress\.pomerium\.io/,
  ]
    .map(({ source }) => `^${source}/`)
    .join('|'),
)

/** Their names after the prefix. The last line only names settings that stand elsewhere. */
const GUARDS = [
  /^(basic-)?auth-(type|secret|url|uri|proxy-set-headers|tls-secret|tls-match-cn)$/,
  /^(oauth|jwt-key|client-ca|mutual-authentication|secure-verify-ca-secret)$/,
  /^(allow|deny|white|black|block)-?list(-source-range)?$/,
  /^(inbound-cidrs|security-groups|allowed_\w+|policy)$/,
  /^(waf|waf-acl-id|wafv2-acl-arn|waf-policy-for-path|modsecurity-snippet)$/,
  /^(router\.middlewares|router\.tls\.options|plugins|plugin-config-name|policies)$/,
]
const SNIPPET = /^((configuration|server|location|backend-config)-snippets?|config-backend)$/
/** Directives of nginx that change headers, buffers or times, and so refuse no client. */
const HARMLESS_DIRECTIVE = new RegExp(
  `^(${[
    'more_(set|clear)_headers',
    'add_header',
    'proxy_(set|hide|pass)_header',
    'proxy_(http_version|redirect|cookie_\\w+|cache\\w*|\\w*buffer\\w*)',
    '\\w+_timeout',
    'client_(max_body_size|\\w*buffer\\w*)',
    'server_tokens',
    'auth_request_set',
    'gzip\\w*',
    'sub_filter\\w*',
    'access_log',
    'charset',
    'expires',
  ].join('|')})\\s[^{}]*$`,
)
/** A backend may trust a header that nginx clears or fills with a login. A client could set it. */
const TRUSTED_HEADER = new RegExp(
  /\bproxy_set_header\s+(?!(connection|accept-encoding)\s)\S+\s+/.source +
    /(""|''|[^;]*\$\{?(remote_user|upstream_|ssl_client))/.source,
  'i',
)
const OFF = /^(|none|off|false)$/
const EVERYONE = /^0\.0\.0\.0\/0(,\s*::\/0)?$/
/** The guards whose ranges admit clients. */
const ADMITTING = /^(inbound-cidrs|allow|white)/

/** Whether the annotation is meant for another controller. */
export function isForeignAnnotation(key: string): boolean {
  return FOREIGN_PREFIX.test(key)
}

/** Whether the annotation of another controller may refuse requests there. */
export function isGuardAnnotation(key: string, value: string): boolean {
  const name = key.slice(key.indexOf('/') + 1)
  const isOpen = OFF.test(value.trim()) || (EVERYONE.test(value.trim()) && ADMITTING.test(name))
  if (!isForeignAnnotation(key) || isOpen) return false
  return SNIPPET.test(name) ? !isHarmless(value) : GUARDS.some((guard) => guard.test(name))
}

function isHarmless(snippet: string): boolean {
  const passesLogin = /\bauth_request_set\s/.test(snippet) && /\bproxy_set_header\s/.test(snippet)
  if (passesLogin || TRUSTED_HEADER.test(snippet)) return false
  const bare = snippet.replace(/(?<=^|[\s;])("(\\.|[^"\\])*"|'(\\.|[^'\\])*'|#.*)/g, (text) =>
    text.startsWith('#') ? '' : '""',
  )
  const directives = bare.split(';').flatMap((one) => one.trim() || [])
  return directives.every((directive) => HARMLESS_DIRECTIVE.test(directive))
}
