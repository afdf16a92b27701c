import { chmod } from 'node:fs/promises'
import { runProgram } from '../../../os/index.ts'
import { digestOf, hexOf } from './digest.ts'

/** Where `pause serve` listens, and how much it sends to each client. */
export const SERVED = { port: 8080, bytes: 1 << 20 } as const

/** It is text here, so that every form of the package contains it. */
const SOURCE = String.raw`#include <netdb.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/time.h>
#include <sys/wait.h>
#include <unistd.h>

static char buffer[${SERVED.bytes}];
static const struct timeval patience = {3, 0};

/* Holds a pod's namespaces, and reaps the orphans of a shared PID namespace. */
static int hold(void) {
  sigset_t signals;
  sigemptyset(&signals);
  sigaddset(&signals, SIGCHLD);
  sigaddset(&signals, SIGINT);
  sigaddset(&signals, SIGTERM);
  /* The kernel queues blocked signals even for PID 1, which has no default actions. */
  sigprocmask(SIG_BLOCK, &signals, NULL);
  for (;;) {
    while (waitpid(-1, NULL, WNOHANG) > 0) {}
    int received = sigwaitinfo(&signals, NULL);
    if (received == SIGINT || received == SIGTERM) return 0;
  }
}

static int fail(const char *what) {
  printf("%s: %m\n", what);
  return 1;
}

static int serve(const struct addrinfo *at) {
  int server = socket(at->ai_family, SOCK_STREAM, 0);
  if (bind(server, at->ai_addr, at->ai_addrlen) || listen(server, 16)) return fail("listen");
  dprintf(STDOUT_FILENO, "serving\n");
  if (fork() != 0) return hold();
  for (;;) {
    int client = accept(server, NULL, NULL);
    setsockopt(client, SOL_SOCKET, SO_SNDTIMEO, &patience, sizeof patience);
    send(client, buffer, sizeof buffer, MSG_NOSIGNAL);
    close(client);
  }
}

static int fetch(const struct addrinfo *at) {
  int server = socket(at->ai_family, SOCK_STREAM, 0);
  setsockopt(server, SOL_SOCKET, SO_SNDTIMEO, &patience, sizeof patience);
  setsockopt(server, SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof patience);
  if (connect(server, at->ai_addr, at->ai_addrlen)) return puts("no connection"), 1;
  long total = 0;
  for (long count; (count = read(server, buffer, sizeof buffer)) > 0;) total += count;
  printf("%ld bytes\n", total);
  return 0;
}

static int store(const char *path) {
  FILE *file = fopen(path, "w+");
  if (!file || fputs("stored", file) < 0 || fflush(file) || fsync(fileno(file))) return fail(path);
  rewind(file);
  if (!fgets(buffer, sizeof buffer, file)) return fail(path);
  return puts(buffer), 0;
}

/* The arguments are for keelson doctor --try: store FILE; serve, fetch or resolve HOST; or
   fetch-port HOST PORT. */
int main(int argc, char **argv) {
  if (argc < 3) return hold();
  if (!strcmp(argv[1], "store")) return store(argv[2]);
  struct addrinfo *at, hints = {.ai_socktype = SOCK_STREAM};
  int error = getaddrinfo(argv[2], argc > 3 ? argv[3] : "${SERVED.port}", &hints, &at);
  if (error) return puts(gai_strerror(error)), 1;
  if (!strcmp(argv[1], "serve")) return serve(at);
  if (!strcmp(argv[1], "fetch") || !strcmp(argv[1], "fetch-port")) return fetch(at);
  getnameinfo(at->ai_addr, at->ai_addrlen, buffer, NI_MAXHOST, NULL, 0, NI_NUMERICHOST);
  return puts(buffer), 0;
}
`

const FLAGS = ['-Os', '-static', '-s', '-Wl,--gc-sections', '-x', 'c', '-']

/** Changes with the source. */
export function pauseVersion(): string {
  return hexOf(digestOf([process.arch, ...FLAGS, SOURCE].join(' '))).slice(0, 12)
}

/** Compiles the first process of a pod. A static program resolves names only since glibc 2.34. */
export async function compilePause(
  file: string,
  compiler: readonly string[] = ['cc'],
): Promise<void> {
  await runProgram([...compiler, ...FLAGS, '-o', file], { input: SOURCE })
  // The pod's user must be able to run it, whatever the umask.
  await chmod(file, 0o755)
}
