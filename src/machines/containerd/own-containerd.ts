// The containerd of `init` and `join`. It shares no setting, socket or folder with the host's.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdir, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { systemdOwnsCgroups } from '../../kube/node/cri/systemd-cgroup-driver.ts'
import { errorText, sleep, UsageError, type Log } from '../../base/index.ts'
import { findProgram, realClock, replaceFile, runProgram, textOrEmpty } from '../../os/index.ts'
import { withoutProxyFor } from '../../rpc/index.ts'
import type { NodeSettings } from '../../kube/settings/node.ts'
import type { ContainerRuntimeSettings } from '../../kube/settings/runtime.ts'
import { keepRunning } from '../../os/supervisor/index.ts'
import { findCniPlugins } from '../../kube/network/pod-network/plugins.ts'
import { CHOOSE_SNAPSHOTTER, configText } from './config.ts'
import { hostsFiles } from './hosts.ts'
import { readLogins } from './logins.ts'
import { providePause } from './own-pause.ts'
import { findRuntimes } from './runtimes.ts'
import { DROP_IN_DIR, withDropIns } from './drop-ins.ts'

/** Holds what a reboot must forget. */
export const STATE_DIR = '/run/keelson/containerd'
/** The socket, for `ctr --address` and `crictl --runtime-endpoint` too. */
export const OWN_SOCKET = `${STATE_DIR}/containerd.sock`

/** Where CNI add-ons install their plugins. */
const ADDON_BIN_DIR = '/opt/cni/bin'
const POLL_MS = 50

type OwnContainerdFlags = NodeSettings & ContainerRuntimeSettings

/**
 * Writes the configuration into `dir`, which also holds the images. With `warn`, a bad drop-in
 * leaves the last configuration, since it must not keep a member from starting.
 */
export async function configureContainerd(
  dir: string,
  flags: OwnContainerdFlags,
  warn?: (text: string) => void,
): Promise<void> {
  const hostsDir = join(dir, 'hosts')
  await rm(hostsDir, { recursive: true, force: true })
  await mkdir(hostsDir, { recursive: true })
  for (const [registry, text] of hostsFiles(flags)) {
    await mkdir(join(hostsDir, registry))
    await writeFile(join(hostsDir, registry, 'hosts.toml'), text)
  }
  const text = configText({
    paths: { root: join(dir, 'root'), state: STATE_DIR, socket: OWN_SOCKET },
    cniBinDir: (flags.podNetwork === 'none' ? undefined : findCniPlugins()) ?? ADDON_BIN_DIR,
    cniConfDir: flags.cniConfDir,
    hostsDir,
    logins: readLogins(flags.registryAuth),
    snapshotter: snapshotterIn(dir) ?? (await probeSnapshotter(dir)),
    sandboxImage: flags.sandboxImage ?? (await providePause(dir)),
    runtimes: findRuntimes(),
    cri: {
      // containerd would fail every container where the kernel has AppArmor but the host no parser.
      disable_apparmor: findProgram('apparmor_parser') === undefined,
      restrict_oom_score_adj: !(await mayLowerOomScore()),
      disable_hugetlb_controller: true,
    },
    runc: { Root: `${STATE_DIR}/runc`, SystemdCgroup: flags.cgroups && systemdOwnsCgroups() },
  })
  const merged = await withCheckedDropIns(dir, text).catch((error: unknown) => {
    if (warn === undefined) throw error
    warn(`containerd keeps its previous configuration: ${errorText(error)}`)
    return textOrEmpty(configFile(dir)) || text
  })
  // Only root may read the file, which has the logins.
  await replaceFile(configFile(dir), Buffer.from(merged))
}

/** Rejects if the drop-ins do not fit the configuration that is in use. */
export async function checkDropIns(dir: string): Promise<void> {
  const text = textOrEmpty(configFile(dir))
  if (text !== '') await withCheckedDropIns(dir, text)
}

/** Only containerd knows the types of its keys. */
async function withCheckedDropIns(dir: string, text: string): Promise<string> {
  const merged = await withDropIns(text)
  if (merged === text) return text
  const draft = join(dir, 'refused.toml')
  await writeFile(draft, merged, { mode: 0o600 })
  await runProgram(['containerd', '--config', draft, 'config', 'dump']).catch((cause: unknown) => {
    const said = errorText(cause).replace(/^[^]*containerd: /, '')
    throw new UsageError(
      `containerd rejects the configuration in ${DROP_IN_DIR} (the merged file is ` +
        `${draft}): ${said}`,
    )
  })
  await rm(draft)
  return merged
}

/** The snapshotter that was chosen at the first start. Another would not find the images. */
export function snapshotterIn(dir: string): string | undefined {
  return /^snapshotter = "(\w+)"/m.exec(textOrEmpty(configFile(dir)))?.[1]
}

/**
 * Keeps containerd running until the signal aborts or this process ends. Containers outlive it.
 * Nothing waits for its exit, since its successor waits for the lock of its database.
 */
export function keepContainerd(
  dir: string,
  { httpsProxy, proxyBypass = [] }: Partial<ContainerRuntimeSettings>,
  deps: { readonly log: Log; readonly signal: AbortSignal },
  level: 'warn' | 'fatal' = 'warn',
): Promise<void> {
  const bypass = withoutProxyFor(proxyBypass, process.env)
  const proxy = httpsProxy === undefined ? {} : { HTTPS_PROXY: httpsProxy, https_proxy: httpsProxy }
  const env = { ...process.env, ...proxy, ...bypass, NOTIFY_SOCKET: undefined }
  const program = findProgram('containerd') ?? 'containerd'
  const run = async (): Promise<string> => {
    const args = ['--pdeathsig=TERM', program, '--config', configFile(dir), `--log-level=${level}`]
    const child = spawn('setpriv', args, { env, stdio: ['ignore', 'ignore', 'inherit'] })
    try {
      const [code, signal] = await once(child, 'exit', { signal: deps.signal })
      return `${signal ?? code}`
    } finally {
      child.kill()
    }
  }
  return keepRunning({ name: 'containerd', run }, deps)
}

/** Resolves once the machine's own containerd answers, and rejects when the signal aborts. */
export async function awaitContainerd(signal: AbortSignal): Promise<void> {
  while (!(await isAnswering(OWN_SOCKET))) await sleep(realClock, POLL_MS, signal)
}

/** Whether a runtime serves CRI at this socket. */
export async function isAnswering(socket: string): Promise<boolean> {
  // The process that only keeps containerd running needs no gRPC library.
  const { CriClient } = await import('../../kube/node/cri/cri-client.ts')
  const cri = new CriClient(socket)
  const answer = cri.call('ListPodSandbox', {}).finally(() => cri.close())
  return answer.then(Boolean, () => false)
}

function configFile(dir: string): string {
  return join(dir, 'config.toml')
}

async function probeSnapshotter(dir: string): Promise<string> {
  const script = `cd "$0"\n${CHOOSE_SNAPSHOTTER}\necho $snapshotter`
  return (await runProgram(['sh', '-ec', script, dir])).trim()
}

/** Root lacks that right in many containers and in every user namespace. */
function mayLowerOomScore(): Promise<boolean> {
  const trial = runProgram(['sh', '-c', 'echo -998 >/proc/self/oom_score_adj'])
  return trial.then(
    () => true,
    () => false,
  )
}
