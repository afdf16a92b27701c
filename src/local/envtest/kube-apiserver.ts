import { createPrivateKey, X509Certificate } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { endpointUrl, errorText, UsageError } from '../../base/index.ts'
import { nodeRestriction } from '../../kube/apiserver/admission/node-restriction/index.ts'
import type { AdmissionPlugin } from '../../kube/apiserver/admission/plugin.ts'
import { ADMISSION_PLUGINS } from '../../kube/apiserver/admission/plugins.ts'
import { TokenSigningKey } from '../../kube/apiserver/authn/token-key.ts'
import {
  ApiCertificateAuthority,
  type PemCertAndKey,
} from '../../kube/pki/api-certificate-authority.ts'
import { kubeLog } from '../../kube/control-plane/process/remote-deps.ts'
import { serveAlone } from '../../kube/control-plane/process/serve-alone.ts'
import { SHARED_SETTINGS, type KubeApiserverSettings } from '../../kube/settings/kube-apiserver.ts'
import { OBJECT_SERVE_SETTINGS } from '../../kube/settings/object-serve.ts'
import { readSettings, type GivenSettingTexts } from '../../base/settings/setting.ts'

const MODES = ['AlwaysAllow', 'Node', 'RBAC']

/**
 * Serves the API as kube-apiserver would with these flags, until SIGINT or SIGTERM. `others` are
 * the arguments that no setting has taken. The keys that no flag names are in memory.
 */
export async function serveAsKubeApiserver(
  settings: KubeApiserverSettings,
  others: readonly string[],
): Promise<void> {
  const tokenKey = tokenKeyOf(settings)
  const log = kubeLog()
  for (const flag of flagsWithoutEffect(settings, others)) {
    log.warn('this flag of kube-apiserver has no effect', { flag })
  }
  const keys = await ApiCertificateAuthority.createAll()
  const { clientCaFile, authorizationMode } = settings
  await serveAlone(readSettings(OBJECT_SERVE_SETTINGS, translated(settings)), {
    keys: { ...keys, tokenKey: tokenKey ?? keys.tokenKey },
    serving: servingOf(settings),
    clientCa: clientCaFile === '' ? undefined : readCertificate('client-ca-file', clientCaFile),
    admission: admissionOf(settings),
    allowsEverything: authorizationMode.includes('AlwaysAllow'),
  })
}

/** The same flags in the words of `keelson object serve`. */
function translated(settings: KubeApiserverSettings): GivenSettingTexts {
  const shared = Object.entries(settings.given).filter(([name]) => name in SHARED_SETTINGS)
  return {
    ...Object.fromEntries(shared),
    'listen-object-urls': [endpointUrl(settings.bindAddress, settings.securePort, true)],
    'advertise-object-address': [settings.advertiseAddress ?? ''],
    controllers: [settings.controllers.join()],
    scheduler: ['false'],
  }
}

/** The values of unknown flags are left out, since they may be secrets. */
function flagsWithoutEffect(
  settings: KubeApiserverSettings,
  others: readonly string[],
): readonly string[] {
  const known = ADMISSION_PLUGINS.map(({ name }) => name)
  const beyond = (flag: string, given: readonly string[], all: readonly string[]): string[] =>
    given.filter((one) => !all.includes(one)).map((one) => `--${flag}=${one}`)
  return [
    ...new Set(others.filter((arg) => arg.startsWith('-')).map((arg) => arg.replace(/=.*/s, ''))),
    ...beyond('authorization-mode', settings.authorizationMode, MODES),
    ...beyond('enable-admission-plugins', settings.enableAdmissionPlugins, known),
    ...(settings.allowPrivileged ? [] : ['--allow-privileged=false']),
  ]
}

/** As in kube-apiserver, NodeRestriction is off unless it is asked for. */
function admissionOf(settings: KubeApiserverSettings): readonly AdmissionPlugin[] {
  const { enableAdmissionPlugins: on, disableAdmissionPlugins: off } = settings
  const both = on.find((name) => off.includes(name))
  if (both !== undefined) {
    throw new UsageError(`the admission plugin ${both} is both enabled and disabled`)
  }
  return ADMISSION_PLUGINS.filter((plugin) => {
    return plugin === nodeRestriction ? on.includes(plugin.name) : !off.includes(plugin.name)
  })
}

function servingOf({
  certDir,
  tlsCertFile,
  tlsPrivateKeyFile,
}: KubeApiserverSettings): PemCertAndKey | undefined {
  if ((tlsCertFile === '') !== (tlsPrivateKeyFile === '')) {
    throw new UsageError('--tls-cert-file and --tls-private-key-file must be given together')
  }
  if (tlsCertFile !== '') {
    return {
      cert: readCertificate('tls-cert-file', tlsCertFile),
      key: readPem('tls-private-key-file', tlsPrivateKeyFile, createPrivateKey),
    }
  }
  if (certDir === '') return undefined
  return {
    cert: readCertificate('cert-dir', join(certDir, 'apiserver.crt')),
    key: readPem('cert-dir', join(certDir, 'apiserver.key'), createPrivateKey),
  }
}

function tokenKeyOf({
  serviceAccountSigningKeyFile: path,
}: KubeApiserverSettings): string | undefined {
  if (path === '') return undefined
  return readPem('service-account-signing-key-file', path, (pem) => new TokenSigningKey(pem))
}

function readCertificate(flag: string, path: string): string {
  return readPem(flag, path, (pem) => new X509Certificate(pem))
}

function readPem(flag: string, path: string, check: (pem: string) => unknown): string {
  try {
    const pem = readFileSync(path, 'utf8')
    check(pem)
    return pem
  } catch (cause) {
    throw new Error(`--${flag}: cannot use ${path}: ${errorText(cause)}`, { cause })
  }
}
