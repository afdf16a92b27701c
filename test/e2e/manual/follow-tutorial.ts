// Runs the commands of docs/cluster/tutorial.md on a server without a way out. Local images
// stand in for those of registries, and pebble for Let's Encrypt.
import { copyFileSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Test } from 'tap'
import { findProgram, runProgram } from '../../../src/os/index.ts'
import { writeLocalImage } from '../../../src/verify/workloads/local-image.ts'
import { PROXY_STAND_IN } from '../addons/proxy-image.ts'
import { examplesOf, readerOf } from '../../docs/examples.ts'
import { outcomeOf, type Terminal } from './machine-terminal.ts'

const PAGE = 'docs/cluster/tutorial.md'
const SECTIONS = [
  'Install',
  'Start the cluster',
  'Run an app with a volume',
  'Publish it',
  'Get a certificate',
]
/** A folder with cert-manager.yaml and the programs of its images. HTTPS needs it. */
const CERT_MANAGER = process.env['CERT_MANAGER']
const PARTS = ['controller', 'webhook', 'cainjector', 'acmesolver']
const DOMAIN = 'shop.example.test'
const ACME_HOST = 'acme.example.test'
const PEBBLE = {
  listenAddress: '0.0.0.0:14000',
  managementListenAddress: '0.0.0.0:15000',
  certificate: 'acme.crt',
  privateKey: 'acme.key',
  httpPort: 80,
}

/** A server that has the files of {@link writeFiles} in `dir`. */
export interface Server {
  readonly dir: string
  readonly address: string
  /** False where Keelson is there already. */
  readonly needsPackage: boolean
  readonly run: Terminal
}

/** Writes the images, and all else that the internet would provide. */
export async function writeFiles(dir: string): Promise<void> {
  mkdirSync(dir, { recursive: true })
  await writeLocalImage(join(dir, 'app.oci'), { name: 'busybox:1.37' })
  await writeLocalImage(join(dir, 'proxy.oci'), PROXY_STAND_IN)
  if (CERT_MANAGER === undefined) return
  for (const name of ['pebble', 'pebble-challtestsrv']) {
    copyFileSync(findProgram(name) ?? name, join(dir, name))
  }
  writeFileSync(join(dir, 'pebble.json'), JSON.stringify({ pebble: PEBBLE }))
  const request = 'req -x509 -newkey rsa:2048 -nodes -keyout acme.key -out acme.crt -subj /CN=acme'
  const names = ['-addext', `subjectAltName=DNS:${ACME_HOST}`]
  await runProgram(['openssl', ...request.split(' '), ...names], { cwd: dir })
  const manifest = readFileSync(join(CERT_MANAGER, 'cert-manager.yaml'), 'utf8')
  writeFileSync(join(dir, 'cert-manager.yaml'), manifest)
  for (const part of PARTS) {
    await writeLocalImage(join(dir, `${part}.oci`), {
      name: new RegExp(`[\\w./]+/cert-manager-${part}:[\\w.]+`).exec(manifest)?.[0] ?? part,
      programs: { [part]: join(CERT_MANAGER, part) },
      files: { 'etc/ssl/cert.pem': readFileSync(join(dir, 'acme.crt'), 'utf8') },
      entrypoint: [part],
      cmd: [],
      user: '1000',
    })
  }
}

export async function followTutorial(t: Test, server: Server): Promise<void> {
  const { dir, address } = server
  const known = SECTIONS.flatMap((heading) => examplesOf(PAGE, heading))
  t.strictSame(examplesOf(PAGE), known, 'no other section has examples')
  const lines = [
    `cd ${dir}`,
    `export DOMAIN=${DOMAIN} ACME=https://${ACME_HOST}:14000/dir CERT_MANAGER=cert-manager.yaml`,
    `export CURL_CA_BUNDLE=${dir}/root.crt no_proxy='*'`,
  ]
  const run = (script: string) => server.run([...lines, script].join('\n'))
  const type = readerOf(t, (script) => outcomeOf(run, script))
  const follow = (heading: string) => type(examplesOf(PAGE, heading))
  await run(`echo ${address} ${DOMAIN} ${ACME_HOST} >>/etc/hosts
    echo nameserver ${address} >resolv.conf
    mkdir -p /etc/keelson; echo resolv-conf: ${dir}/resolv.conf >>/etc/keelson/config.yaml`)
  if (server.needsPackage) await follow('Install')
  await follow('Start the cluster')
  await run('for image in *.oci; do keelson image load $image; done')
  await follow('Run an app with a volume')
  await follow('Publish it')
  if (CERT_MANAGER === undefined) return t.comment('NOT RUN without CERT_MANAGER: the certificate')
  await run(`start() { setsid "$@" </dev/null >>/var/log/pebble.log 2>&1 & }
    start ./pebble-challtestsrv -dns01 ${address}:53 -defaultIPv4 ${address} -defaultIPv6 '' \\
      -http01 '' -https01 '' -tlsalpn01 ''
    start env PEBBLE_VA_NOSLEEP=1 ./pebble -config pebble.json -dnsserver ${address}:53
    curl --retry 8 --retry-all-errors --cacert acme.crt -o root.crt https://${ACME_HOST}:15000/roots/0`)
  await follow('Get a certificate')
}
