import { createServer } from 'node:http'
import { createServer as createSecureServer } from 'node:https'
import t, { type Test } from 'tap'
import { isPattern } from '../../../../src/kube/addons/haproxy/syntax.ts'
import { ingresses } from '../../../../src/kube/addons/ingress/ingresses/controller.ts'
import { CONTROLLER_NAME, STATUS_PORT } from '../../../../src/kube/addons/ingress/names.ts'
import { Secret, Service } from '../../../../src/kube/api/generated/core.ts'
import { Ingress, IngressClass } from '../../../../src/kube/api/generated/networking.ts'
import type { KubeObject } from '../../../../src/kube/api/objects/resource.ts'
import { freePorts } from '../../../../src/os/index.ts'
import { makeCertificates } from '../../../rpc/certificates.ts'
import { planOf, stored, wokenBy } from '../../controllers/plan-rig.ts'
import {
  ask,
  echo,
  listenAsPool,
  NEEDS_PROXY,
  outcomeOf,
  startProxy,
} from '../proxy/running-proxy.ts'
import {
  echoServices,
  eventsOf,
  filesOf,
  metadataOf,
  moved,
  serviceOf,
  tlsSecret,
  written,
} from './objects.ts'

const CLASS = stored(IngressClass, {
  metadata: { name: 'nginx' },
  spec: { controller: CONTROLLER_NAME },
})

/** Made by `openssl passwd` and crypt(3). Each password is the user's name and `-secret`. */
const HASHES = {
  apr1: '$apr1$AooAax3R$8hgnqGFmDRodK/dyFL/KG/',
  'a long name, ü': '$apr1$7V6BCSfe$3iz1Bel0wUs50LDQbZ3nI.',
  md5: '$1$JBJsdBld$PM/GGmvlAZ8B8ll0AFsF2/',
  sha1: '{SHA}F/WZ9PxtuIpP2yyadrWdU4eK0og=',
  sha256: '$5$gTRqjRn964ucWzKy$9uzqktXX4d5N4PVBCByK6FjJYw4fJLHzE3uI5AgthYD',
  bcrypt: '$2y$05$abcdefghijklmnopqrstuuXYfZuHwbW6XD1To6ttcj/6MLZzfG3/a',
}
const LOGIN = { 'auth-type': 'basic', 'auth-secret': 'users' }

/** An Ingress for the host `NAME.test`. A second one of that host is `NAME.MORE`. */
function ingress(name: string, values: Record<string, string>, path = '/', to = 'a'): Ingress {
  const annotations = Object.fromEntries(
    Object.entries(values).map(([key, value]) => [`nginx.ingress.kubernetes.io/${key}`, value]),
  )
  const backend = { service: { name: to, port: { number: 80 } } }
  const paths = [{ path, pathType: 'ImplementationSpecific', backend } as const]
  const rules = [{ host: `${name.split('.')[0]}.test`, http: { paths } }]
  const metadata = { ...metadataOf(name), annotations }
  return stored(Ingress, { metadata, spec: { ingressClassName: 'nginx', rules } })
}

function secret(key: string, values: Record<string, string>): Secret {
  const entries = Object.entries(values).map(
    ([name, text]) => [name, Buffer.from(text).toString('base64')] as const,
  )
  return stored(Secret, { metadata: metadataOf(key), data: Object.fromEntries(entries) })
}

async function serve(t: Test, objects: readonly KubeObject[]) {
  const [plain = 0, secure = 0, status = 0] = await freePorts(3)
  const plan = planOf(ingresses, [CLASS, ...objects, ...(await echoServices(t, 'a'))])
  await startProxy(t, moved(filesOf(plan), { 80: plain, 443: secure, [STATUS_PORT]: status }))
  const send = (name: string, path = '/', options: Parameters<typeof ask>[2] = {}) => {
    const headers = Object.assign({ host: `${name}.test` }, options.headers)
    return ask(options.ca === undefined ? plain : secure, path, { ...options, headers })
  }
  const get = (...args: Parameters<typeof send>) => outcomeOf(send(...args))
  return { plan, send, get }
}

void t.test('redirects', NEEDS_PROXY, async (t) => {
  const { ca, sign } = await makeCertificates()
  const secured = (one: Ingress): Ingress => ({
    ...one,
    spec: { ...one.spec, tls: [{ secretName: 'tls' }] },
  })
  const { plan, send, get } = await serve(t, [
    tlsSecret('tls', await sign({ hosts: ['ssl.test'] })),
    secured(ingress('ssl', { 'ssl-redirect': 'true' })),
    secured(ingress('off', { 'ssl-redirect': 'false' })),
    ingress('bare', { 'ssl-redirect': 'true' }),
    ingress('force', { 'force-ssl-redirect': 'true' }),
    ingress('force.acme', { 'force-ssl-redirect': 'true' }, '/.well-known/acme-challenge/x'),
    ingress('gone', { 'permanent-redirect': 'https://b.test/%41?x#y' }),
    ingress('kept', {
      'permanent-redirect': 'https://b.test$request_uri',
      'permanent-redirect-code': '308',
    }),
    ingress('away', {
      'temporal-redirect': 'http://c.test',
      'permanent-redirect': 'http://d.test',
    }),
    ingress('root', { 'app-root': '/app' }),
    ingress('wrong', { 'permanent-redirect': 'https://$host/\nx' }),
  ])
  for (const [name, path, expected] of [
    ['ssl', '/x?y', '308 https://ssl.test/x?y'],
    ['force', '/x', '308 https://force.test/x'],
    ['gone', '/x', '301 https://b.test/%41?x#y'],
    ['kept', '/x?y', '308 https://b.test/x?y'],
    ['away', '/x', '302 http://c.test'],
    ['root', '/', '302 /app'],
  ] as const) {
    const { status, headers } = await send(name, path)
    t.equal(`${status} ${headers.location}`, expected)
  }
  for (const name of ['off', 'bare', 'root', 'wrong']) t.equal(await get(name, '/x'), 'a /x', name)
  t.equal(await get('ssl', '/x', { ca }), 'a /x')
  t.match(await get('force', '/.well-known/acme-challenge/x'), /^a /)
  t.match(eventsOf(plan), [/^wrong InvalidAnnotation: .*permanent-redirect must be an HTTP URL/])
})

void t.test('patterns and rewrites', NEEDS_PROXY, async (t) => {
  const { plan, get } = await serve(t, [
    ingress('r', { 'rewrite-target': '/$2', 'use-regex': 'true' }, '/something(/|$)(.*)'),
    ingress('r.root', { 'rewrite-target': '/' }),
    ingress('r.whole', { 'rewrite-target': '/new%20' }, '/old'),
    ingress('r.group', { 'rewrite-target': '$1' }, '/api(/.*)?'),
    ingress('r.files', { 'rewrite-target': '/public/$1' }, '/files(.*)'),
    ingress('m', { 'use-regex': 'true' }, '/foo/[A-Z0-9]{3}\\.(?!x)'),
    ingress('m.bad', { 'use-regex': 'true' }, '/(a+)+$'),
    ingress('v', { 'rewrite-target': '/$host' }, '/x'),
  ])
  for (const [name, path, expected] of [
    ['r', '/something', 'a /'],
    ['r', '/SOMETHING/a%2Fb%20c?q=1', 'a /a%2Fb%20c?q=1'],
    ['r', '/somethingelse', 'a /somethingelse'],
    ['r', '/older/x?q', 'a /new%20?q'],
    ['r', '/api/x', 'a /x'],
    ['r', '/api', 'a /'],
    ['r', '/files../x', '400'],
    ['m', '/foo/ab1.y', 'a /foo/ab1.y'],
    ['m', '/foo/ab1.x', '404'],
    ['m', '/x/foo/ab1.y', '404'],
    ['v', '/x', '503'],
  ] as const) {
    t.equal(await get(name, path), expected, path)
  }
  t.match(eventsOf(plan), [/^m.bad InvalidPath/, /^v InvalidAnnotation: .*rewrite-target.*503$/])
  for (const text of ['(', 'a)(b', '[:a:]', '[]', '[^]a]', '\\1', '(?<=a+)', '(*ANY)', '[\\w-.]']) {
    t.notOk(isPattern(text), text)
  }
})

void t.test('source ranges and passwords', NEEDS_PROXY, async (t) => {
  const lines = Object.entries(HASHES).map(([user, hash]) => `${user}:${hash}\r\n`)
  const users = secret('users', { auth: `# all\n${lines.join('')}plain:plain-secret\n` })
  const closed = {
    range: { 'allowlist-source-range': '127.0.0.1, 10.0.0.0/33' },
    blank: { 'whitelist-source-range': '' },
    denied: { 'denylist-source-range': 'all' },
    missing: { ...LOGIN, 'auth-secret': 'none' },
    foreign: { ...LOGIN, 'auth-secret': 'far/users' },
    keyless: { ...LOGIN, 'auth-secret': 'map' },
    digest: { ...LOGIN, 'auth-type': 'digest' },
    untyped: { 'auth-secret': 'users' },
    unnamed: { 'auth-type': 'basic' },
  }
  const login = ingress('login', { ...LOGIN, 'auth-realm': 'My "shop" 100%' })
  const { plan, send, get } = await serve(t, [
    users,
    secret('far/users', { auth: lines.join('') }),
    secret('map', { md5: HASHES.md5 }),
    login,
    ingress('map', { ...LOGIN, 'auth-secret': 'default/map', 'auth-secret-type': 'auth-map' }),
    ingress('allow', { 'whitelist-source-range': '127.0.0.2/31, ::1,10.0.0.1' }),
    ingress('deny', { 'denylist-source-range': '127.0.0.1' }),
    ingress('part', {}),
    ingress('part.admin', LOGIN, '/admin'),
    ingress('part.bad', { ...LOGIN, 'use-regex': 'true' }, '/broken('),
    ingress('whole', {}),
    ingress('whole.bad', { ...LOGIN, 'use-regex': 'true' }, '/(admin|ops)(/.*)*'),
    ...Object.entries(closed).map(([name, values]) => ingress(name, values)),
  ])
  const other = { localAddress: '127.0.0.3' }
  t.same([await get('allow'), await get('allow', '/', other)], ['403', 'a /'])
  t.equal(await get('allow', '/', { headers: { 'x-forwarded-for': '127.0.0.3' } }), '403')
  t.same([await get('deny'), await get('deny', '/', other)], ['403', 'a /'])
  t.equal(written(plan, Service)[0]?.spec.externalTrafficPolicy, 'Local')

  const challenge = { 'www-authenticate': 'Basic realm="My \\"shop\\" 100%"' }
  t.has(await send('login'), { status: 401, headers: challenge })
  for (const user of Object.keys(HASHES)) {
    const { status, received } = await send('login', '/', { auth: `${user}:${user}-secret` })
    t.same([status, received.authorization], [200, undefined], user)
    for (const wrong of ['', 'other']) {
      t.equal(await get('login', '/', { auth: `${user}:${wrong}` }), '401')
    }
  }
  for (const auth of ['plain:plain-secret', 'none:apr1-secret', ':']) {
    t.equal(await get('login', '/', { auth }), '401', auth)
  }
  const auth = 'md5:md5-secret'
  t.same([await get('map'), await get('map', '/', { auth })], ['401', 'a /'])
  t.equal(await get('part', '/open%20'), 'a /open%20')
  for (const path of ['/admin', '//admin', '/%61dmin/x', '/././admin', '/%2fadmin', '/admin;x/y']) {
    t.equal(await get('part', path), '401', path)
  }
  for (const path of ['/admin/%zz', '/admin%00', '/open/..;/admin'])
    t.equal(await get('part', path), '400', path)
  t.equal(await get('part', '/broken'), '503')
  t.equal(await get('whole', '/admin'), '503')

  const events = eventsOf(plan).join('\n')
  for (const name of Object.keys(closed)) {
    t.equal(await get(name, '/', { auth }), '503', name)
    t.match(events, new RegExp(`^${name} InvalidAnnotation: .*; all requests get 503$`, 'm'))
  }
  t.match(events, /^login InvalidAnnotation: .*: 1 left out$/m)
  t.notMatch(events, 'plain-secret')
  t.equal(wokenBy(ingresses, undefined, users, [login]).length, 1)
})

void t.test('body size, time-outs and the protocol of the backend', NEEDS_PROXY, async (t) => {
  const { server } = await makeCertificates()
  const many = Object.fromEntries(Array.from({ length: 10 }, (_, at) => [`other-${at}`, '']))
  const { plan, get } = await serve(t, [
    ...serviceOf('silent', await listenAsPool(t, 'silent', createServer())),
    ...serviceOf('tls', await listenAsPool(t, 'tls', createSecureServer(server, echo('tls')))),
    ingress('small', { 'proxy-body-size': '1k' }),
    ingress('any', { 'proxy-body-size': '0', ...many }),
    ingress('slow', { 'proxy-read-timeout': '1', 'proxy-connect-timeout': '7' }, '/', 'silent'),
    ingress('tls', { 'backend-protocol': 'HTTPS' }, '/', 'tls'),
    ingress('unit', { 'proxy-send-timeout': '60s' }),
  ])
  const sized = (bytes: number) => ({ method: 'PUT', headers: { 'content-length': bytes } })
  t.equal(await get('small', '/', sized(1024)), 'a /')
  t.equal(await get('small', '/', sized(1025)), '413')
  t.equal(await get('any', '/', sized(1e9)), 'a /')
  t.equal(await get('slow'), '504')
  t.match(filesOf(plan)['haproxy.cfg'], 'timeout server 1000ms\n  timeout connect 7000ms')
  t.equal(await get('tls'), 'tls /')
  t.match(eventsOf(plan), [
    /^any IgnoredAnnotations: .*other-0, .*other-7$/,
    /^any IgnoredAnnotations: .*other-8, .*other-9$/,
    /^unit InvalidAnnotation: .*proxy-send-timeout must be a number of seconds, not "60s"$/,
  ])
})
