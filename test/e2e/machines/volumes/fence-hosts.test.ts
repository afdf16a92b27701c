// The fence under cgroup v2, with and without systemd, whatever this host has. A loop stands for
// the pod, and a few lines for the agent. fence.test.ts has whole machines.
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { test } from 'tap'
import { packageFile } from '../../../../src/base/packages/index.ts'
import { quote } from '../../../../src/base/index.ts'
import { findProgram } from '../../../../src/os/index.ts'
import { ChaosHost } from '../../../../src/verify/chaos/machines/chaos-host.ts'
import {
  ChaosMachineCluster,
  siteObstacle,
} from '../../../../src/verify/chaos/machines/chaos-machine-cluster.ts'

const SYSTEMD = '/lib/systemd/systemd'
const FENCE = pathToFileURL(
  packageFile('dist/src/kube/addons/local-volumes/fence/process-fence.js'),
)

/** Sets the deadline to some milliseconds from now, or does what a new agent does first. */
const AGENT = `import { ExternalProcessVolumeFence, reviveFences } from '${FENCE.href}'
const [, , ms] = process.argv
const fence = new ExternalProcessVolumeFence('btrfs_v')
if (ms === 'start') reviveFences()
else if (ms === 'never') fence.dismiss()
else fence.set(fence.now() + Number(ms))`

/** `./service` runs the agent in the service's cgroup, and then kills that cgroup. */
const SCENARIO = `cd "$(dirname "$0")"
await() { for try in $(seq 600); do eval "$1" && return; sleep 0.1; done; echo "never: $1"; exit; }
guards=/run/keelson/guards
cgroup=/sys/fs/cgroup/kubepods.slice/kubepods-pod1_2.slice
inPod() { sh -c "echo \\$\\$ >$cgroup/app/cgroup.procs; $1"; }
mkdir -p /run/volumes/btrfs_v/data /run/pods/1-2/volumes/csi/v/mount $cgroup/app $guards
mount --bind /run/volumes/btrfs_v/data /run/pods/1-2/volumes/csi/v/mount
inPod 'while :; do sleep 1 & sleep 0.01; done' & pod=$!

echo 1000000000000000 >$guards/btrfs_v
./service start
echo "the fence runs in $(sed -n 's/^0:://p' /proc/$(cat $guards/fence.pid)/cgroup)"

./service 1000
wait $pod; echo "the pod ends with $?"
await 'grep -q "populated 0" $cgroup/cgroup.events'
inPod 'echo a late container runs'
./service 60000
await 'grep -q 0 $cgroup/cgroup.freeze'
inPod 'echo with a lease it runs'
fence=$(cat $guards/fence.pid)
./service never
await '! grep -qs "^State:.[RS]" /proc/$fence/status'
echo "it has logged $(grep -c '"podUid":"1-2".*"isRepeat":false' $guards/fence.log) kill, and has ended"`

const NAMESPACES = 'unshare --mount --cgroup --pid --fork --kill-child --mount-proc'
/** In a cgroup namespace of its own, with only the unified hierarchy. */
const RUN = `cd /sys/fs/cgroup; [ -e cgroup.procs ] || cd unified
mkdir "$2"; echo $$ >"$2/cgroup.procs"; cd "$1"
${NAMESPACES} sh -ec 'mount -t cgroup2 none /sys/fs/cgroup; mount -t tmpfs none /run; . ./boot' &
until [ -e done ] || ! kill -0 $!; do sleep 0.1; done
kill -9 $! || :`

const NO_DEFAULTS = '[Unit]\nDefaultDependencies=no\n'
const HOSTS = {
  'without systemd': {
    place: '/keelson-fence',
    files: (agent: string) => ({
      boot: 'sh scenario >output 2>errors; touch done',
      service: `cd /sys/fs/cgroup; mkdir -p service
sh -c 'echo $$ >service/cgroup.procs; exec "$@"' sh ${agent} $1
kill -9 $(cat service/cgroup.procs) 2>/dev/null`,
    }),
  },
  'under systemd': {
    place: '/system.slice/keelson-fence-PID.scope',
    files: (agent: string, dir: string) => ({
      // It sees only these units, and of the devices only one.
      boot: `mkdir dev; touch dev/null; mount --bind /dev/null dev/null; mount --rbind dev /dev
mount --bind -o ro /proc/sys /proc/sys; mkdir /run/none
export container=test SYSTEMD_UNIT_PATH=$PWD:/run/systemd/transient SYSTEMD_GENERATOR_PATH=/run/none
exec ${SYSTEMD} --system --unit=scenario.service --log-target=null`,
      'dbus.socket': `${NO_DEFAULTS}[Socket]\nListenStream=/run/dbus/system_bus_socket`,
      'dbus.service': `${NO_DEFAULTS}Requires=dbus.socket\n[Service]
ExecStart=${findProgram('dbus-daemon')} --system --address=systemd: --nofork --nopidfile`,
      'scenario.service': `${NO_DEFAULTS}Requires=dbus.service\nAfter=dbus.service\n[Service]
WorkingDirectory=${dir}
ExecStart=/bin/sh -c 'until busctl status org.freedesktop.systemd1; do sleep 0.1; done; sh scenario >output 2>errors; touch done'`,
      // When its main process ends, systemd kills all that is left in the unit's cgroup.
      service: `systemd-run -q --wait -p DefaultDependencies=no -p KillSignal=KILL ${agent} $1`,
    }),
  },
}

const hasV2 = readFileSync('/proc/self/mounts', 'utf8').includes(' cgroup2 ')
const skip = (await siteObstacle()) ?? (!hasV2 && 'needs a hierarchy of cgroup v2')

void test(
  'on cgroup v2, the volume fence kills a pod whose lease expires, with or without systemd',
  { skip, timeout: 200_000 },
  async (t) => {
    const site = await ChaosMachineCluster.open()
    t.teardown(() => site.close())
    const host = await ChaosHost.start(site.lan, 1, [], 2 ** 27)
    for (const [at, [name, { place, files }]] of Object.entries(HOSTS).entries()) {
      const lacksSystemd = !existsSync(SYSTEMD) || !findProgram('dbus-daemon')
      const skip = name === 'under systemd' && lacksSystemd && 'needs systemd and dbus'
      await t.test(
        `the fence outlives the agent and kills the pod ${name}`,
        { skip },
        async (t) => {
          const dir = join(site.sharedDir, String(at))
          const agent = quote(process.execPath, join(dir, 'agent.mjs'))
          mkdirSync(dir, { recursive: true })
          const all = { 'agent.mjs': AGENT, scenario: SCENARIO, ...files(agent, dir) }
          for (const [file, text] of Object.entries(all)) {
            writeFileSync(join(dir, file), `${text}\n`, {
              mode: file === 'service' ? 0o755 : 0o644,
            })
          }
          await host.shell(RUN, dir, `case-${at}`)
          const output = readFileSync(join(dir, 'output'), 'utf8').replace(
            /\d+\.scope/,
            'PID.scope',
          )
          t.strictSame(output.trim().split('\n'), [
            `the fence runs in ${place}`,
            'the pod ends with 137',
            'with a lease it runs',
            'it has logged 1 kill, and has ended',
          ])
          if (!t.passing()) t.comment(readFileSync(join(dir, 'errors'), 'utf8'))
        },
      )
    }
  },
)
