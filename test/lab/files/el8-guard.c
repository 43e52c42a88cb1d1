/*
 * Loaded into every program of an el8 node through /etc/ld.so.preload. If xcatha has started the program, and test/platform/programs.ts
 * does not list it with these arguments, the call is recorded and fails. Unlike wrappers in the PATH, this also sees programs that are
 * called by their path or that nobody has listed, and it starts no further process.
 *
 * LIST has a file for each program, with a word on each line: options, `command NAME`, `property NAME`, and `runs-command`. The names
 * of xcatha's own executables are in LIST/.own.
 */
#define _GNU_SOURCE
#include <fcntl.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/auxv.h>
#include <unistd.h>

#define LIST "/usr/lib/el8-guard/"
#define LOGS "/var/log/el8-guard/"
/* Tells the programs that a listed one runs whether they are xcatha's choice ("check") or its own ("pass"). */
#define MARK "EL8_GUARD"

static char list[8192];

/* Reads a file into `text`, after a newline. */
static bool read_lines(const char *path, char *text, size_t size) {
  int file = open(path, O_RDONLY | O_CLOEXEC);
  if (file < 0) return false;
  ssize_t length = read(file, text + 1, size - 2);
  close(file);
  text[0] = '\n';
  text[length > 0 ? length + 1 : 1] = '\0';
  return true;
}

static bool is_listed(const char *kind, const char *word, size_t length) {
  char line[256];
  return snprintf(line, sizeof line, "\n%s%.*s\n", kind, (int)length, word) < (int)sizeof line && strstr(list, line);
}

static bool is_own(const char *name) {
  return read_lines(LIST ".own", list, sizeof list) && is_listed("", name, strcspn(name, "\n"));
}

static bool is_called_by_xcatha(void) {
  const char *mark = getenv(MARK);
  if (mark) return strcmp(mark, "check") == 0;
  char path[32], parent[32];
  snprintf(path, sizeof path, "/proc/%d/comm", getppid());
  return read_lines(path, parent, sizeof parent) && strstr(parent, "xcat") && is_own(parent + 1);
}

/* `names` is `A,B` or `A=value`. */
static bool are_listed_properties(const char *names) {
  for (size_t length;; names += length + 1) {
    length = strcspn(names, ",=");
    if (!is_listed("property ", names, length)) return false;
    if (names[length] != ',') return true;
  }
}

static bool is_listed_option(const char *word) {
  if (!is_listed("", word, strlen(word)) && !is_listed("", word, strcspn(word, "="))) return false;
  const char *value = strchr(word, '=');
  bool has_properties = value && value - word > 8 && strncmp(value - 8, "property", 8) == 0;
  return !has_properties || are_listed_properties(value + 1);
}

/* Returns the first argument that the program's list does not allow, or NULL. */
static const char *unlisted_argument(char **words, bool runs_command) {
  const char *operand = NULL;
  bool has_command = !strstr(list, "\ncommand ");
  for (; *words && strcmp(*words, "--") != 0; words++) {
    if ((*words)[0] != '-' || (*words)[1] == '\0') {
      if (runs_command) break;
      if (!operand) operand = *words;
      has_command |= is_listed("command ", *words, strlen(*words));
    } else if (!is_listed_option(*words)) {
      return *words;
    } else if (strcmp(*words, "-exec") == 0) {
      setenv(MARK, "check", 1);
      while (words[1] && strcmp(words[1], ";") != 0 && strcmp(words[1], "+") != 0) words++;
    }
  }
  return has_command ? NULL : operand;
}

static void record(const char *log, const char *program, const char *word) {
  int file = open(log, O_WRONLY | O_APPEND | O_CLOEXEC);
  if (file < 0) return;
  dprintf(file, "%s%s%s\n", program, *word ? " " : "", word);
  close(file);
}

__attribute__((constructor)) static void guard(int count, char **words) {
  if (count < 1 || !is_called_by_xcatha()) return;
  const char *path = (const char *)getauxval(AT_EXECFN), *program = basename(path);
  if (is_own(program)) {
    unsetenv(MARK);
    return;
  }
  /* The arguments of a script follow its interpreter, an option of that, and its own path. */
  int first = 1;
  for (int index = 1; index < count && index < 3; index++)
    if (strcmp(words[index], path) == 0) first = index + 1;

  char file[512];
  snprintf(file, sizeof file, LIST "%s", program);
  const char *refused = "";
  if (read_lines(file, list, sizeof list)) {
    bool runs_command = strstr(list, "\nruns-command\n");
    setenv(MARK, runs_command ? "check" : "pass", 1);
    refused = unlisted_argument(words + first, runs_command);
  }
  record(refused ? LOGS "refused" : LOGS "passed", program, refused ? refused : "");
  if (!refused) return;
  dprintf(STDERR_FILENO, "%s %s: refused, because test/platform/programs.ts does not list it\n", program, refused);
  _exit(1);
}
