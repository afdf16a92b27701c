// The architectures of a release, by Node's names.

function target(names) {
  const triple = `${names.cpu}-linux-gnu`
  const emulator = names.arch === process.arch ? undefined : `qemu-${names.cpu}`
  return { ...names, triple, compiler: `${triple}-gcc`, emulator }
}

export const TARGETS = [
  target({ arch: 'x64', debian: 'amd64', conda: 'linux-64', cpu: 'x86_64' }),
  target({ arch: 'arm64', debian: 'arm64', conda: 'linux-aarch64', cpu: 'aarch64' }),
]
