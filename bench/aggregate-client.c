// The load generator of bench/run for loads and commands. It speaks RESP3 and PostgreSQL's extended
// query protocol, and walks through each reply without copying it, so it costs every store the same.
//
//   aggregate-client [OPTIONS] resp|postgres PORTS CLIENTS SECONDS VERSIONS EVENTS PAYLOAD_BYTES LOAD APPEND
//   aggregate-client -o -f OPEN -s STREAMS rows EVENTS     prints the events of -f for PostgreSQL's COPY
//
// Each client repeats one operation on random streams that no other client uses: the statement LOAD,
// which must return EVENTS payloads, and then APPEND. Either may be empty. In a statement, $1 is the
// stream, $2 the first version to load, $3 the last version and $4 the next version. The file VERSIONS
// has the next version of each stream as a 32-bit integer, and is updated after each append.
// The clients are spread over PORTS, which is one port or several with commas between them.
//
//   -c COMMAND  sends this RESP command first on each connection
//   -o          names the streams as in order-events.h; in APPEND, $5 is a payload and $6 is metadata
//   -s STREAMS  uses only the first streams
//   -n COUNT    ends after this many operations instead of after SECONDS
//   -p COUNT    sends this many loads or unconditional appends at once, and does not update VERSIONS
//   -r RATE     begins this many operations per second, and times each from the moment it is due
//   -f OPEN     with -p, fills each stream with EVENTS events, interleaving OPEN streams at a time
//   -w FILE     writes the id of every eighth appended event to the file
//   -i FILE     sets $7 to a random event id from the file
//
// Prints the operations per second, their 99th percentile in microseconds, and their number. Any error is fatal.
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <err.h>
#include <fcntl.h>
#include <netinet/tcp.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/mman.h>
#include <sys/timerfd.h>
#include <time.h>
#include <unistd.h>

#include "order-events.h"

enum { MAX_PARAMETERS = 7, MAX_VALUE = 160, MAX_IN_FLIGHT = 128, ID_LENGTH = 36, ID_SAMPLE = 8 };
enum { MAX_CLIENTS = 256, MAX_STATEMENT = 512, MAX_MICROS = 1000000 };
enum step { LOAD, APPEND };

struct client {
  int socket, stream, in_flight;
  enum step step;
  double started;
  int unread_values, payloads; // of the current reply
  size_t length, parsed;
  char in[1 << 18];
};

static bool postgres, orders;
static int parameters = 4, pipeline, open_streams, pace;
static long begun, limit, id_count;
static const char *ids, *first_command;
static FILE *id_output;
static int client_count, stream_count, events, payload_bytes, *versions;
static const char *statements[2];
static struct client clients[MAX_CLIENTS];
static int histogram[MAX_MICROS + 1];
static char out[MAX_IN_FLIGHT * 32 * MAX_STATEMENT], *end = out;

static double now(void) {
  struct timespec time;
  clock_gettime(CLOCK_MONOTONIC, &time);
  return time.tv_sec + time.tv_nsec / 1e9;
}

static void put(const void *bytes, size_t length) { end = (char *)memcpy(end, bytes, length) + length; }
static void put32(uint32_t number) { put(&(uint32_t){htonl(number)}, 4); }
static void put_string(const char *text) { put(text, strlen(text) + 1); }
#define PUT(literal) put(literal, sizeof(literal) - 1)

static char *decimal(char *to, unsigned number) {
  if (number >= 10) to = decimal(to, number / 10);
  to[0] = '0' + number % 10;
  to[1] = 0;
  return to + 1;
}

static void put_header(char type, unsigned number) {
  *end++ = type;
  end = decimal(end, number);
  PUT("\r\n");
}

static void put_resp(const char *statement, char values[][MAX_VALUE]) {
  int words = 1;
  for (const char *at = statement; (at = strchr(at, ' ')); at++) words++;
  put_header('*', words);
  for (const char *at = statement; words-- > 0; at++) {
    char word[8 * MAX_STATEMENT], *to = word;
    for (; *at && *at != ' '; at++) {
      if (*at == '$') to = stpcpy(to, values[*++at - '1']);
      else *to++ = *at;
    }
    put_header('$', to - word);
    put(word, to - word);
    PUT("\r\n");
  }
}

// Reserves the length of a PostgreSQL message, which end_message() fills in.
static char *begin_message(const char *type) {
  put(type, strlen(type));
  end += 4;
  return end - 4;
}

static void end_message(char *length) { memcpy(length, &(uint32_t){htonl(end - length)}, 4); }
static const char *name_of(enum step step) { return step == LOAD ? "load" : "append"; }

static void put_postgres(enum step step, char values[][MAX_VALUE]) {
  char *bind = begin_message("B");
  put_string("");
  put_string(name_of(step));
  put32(parameters); // no format codes, so all are text
  for (int i = 0; i < parameters; i++) {
    put32(strlen(values[i]));
    put(values[i], strlen(values[i]));
  }
  PUT("\0\1\0\1"); // binary results
  end_message(bind);
  PUT("E\0\0\0\x09\0\0\0\0\0S\0\0\0\4"); // Execute and Sync
}

static void flush(struct client *client) {
  if (write(client->socket, out, end - out) != end - out) err(1, "write");
  end = out;
  client->unread_values = 1;
  client->length = client->parsed = client->payloads = 0;
}

// Each parser consumes one element and returns its length, or 0 if the element is incomplete.
static size_t parse_resp(struct client *client, char *at, size_t available) {
  char *line_end = memchr(at, '\n', available);
  if (!line_end) return 0;
  size_t length = line_end + 1 - at;
  if (*at == '-') errx(1, "%.*s", (int)length, at);
  if (*at == '$' || *at == '*' || *at == '%') {
    int number = 0;
    for (char *digit = at + 1; *digit != '\r'; digit++) number = 10 * number + *digit - '0';
    if (*at == '$') {
      length += number + 2;
      if (length > available) return 0;
      client->payloads += number == payload_bytes;
    } else {
      client->unread_values += *at == '%' ? 2 * number : number;
    }
  }
  client->unread_values--;
  return length;
}

static size_t parse_postgres(struct client *client, char *at, size_t available) {
  uint32_t length;
  if (available < 5) return 0;
  memcpy(&length, at + 1, 4);
  length = 1 + ntohl(length);
  if (length > available) return 0;
  if (*at == 'E') {
    for (at += 5; *at && *at != 'M'; at += strlen(at) + 1) {}
    errx(1, "%s", at + 1);
  }
  client->payloads += *at == 'D';
  client->unread_values -= *at == 'Z';
  return length;
}

// Reads once, and returns true if the reply is complete.
static bool receive(struct client *client) {
  ssize_t count = read(client->socket, client->in + client->length, sizeof client->in - client->length);
  if (count <= 0) errx(1, "the connection is closed, or a reply is too long");
  client->length += count;
  for (size_t length = 1; length > 0 && client->unread_values > 0; client->parsed += length) {
    char *at = client->in + client->parsed;
    length = (postgres ? parse_postgres : parse_resp)(client, at, client->length - client->parsed);
  }
  return client->unread_values == 0;
}

static void call(struct client *client) {
  flush(client);
  while (!receive(client)) {}
}

static void open_client(struct client *client, int port) {
  struct sockaddr_in address = {AF_INET, htons(port), {htonl(INADDR_LOOPBACK)}, {0}};
  client->socket = socket(AF_INET, SOCK_STREAM, 0);
  if (connect(client->socket, (struct sockaddr *)&address, sizeof address)) err(1, "connect");
  setsockopt(client->socket, IPPROTO_TCP, TCP_NODELAY, &(int){1}, sizeof(int));
  if (!postgres) {
    put_resp("HELLO 3", NULL);
    call(client);
    if (first_command) {
      put_resp(first_command, NULL);
      call(client);
    }
    return;
  }
  char *startup = begin_message("");
  PUT("\0\3\0\0user\0bench\0database\0postgres\0\0");
  end_message(startup);
  call(client);
  for (enum step step = LOAD; step <= APPEND; step++) {
    char *parse = begin_message("P");
    put_string(name_of(step));
    put_string(statements[step]);
    put((char[]){0, parameters}, 2);
    for (int i = 0; i < parameters; i++) put32(i == 0 || i > 3 ? 25 : 23); // the types text and integer
    end_message(parse);
  }
  PUT("S\0\0\0\4");
  call(client);
}

static void set_values(char values[][MAX_VALUE], enum step step, int stream, int next) {
  if (orders) expand(values[0], ORDER_STREAM, stream);
  else decimal(stpcpy(values[0], "order-"), stream);
  decimal(values[1], next - events);
  decimal(values[2], next - 1);
  decimal(values[3], next);
  *values[4] = *values[5] = *values[6] = 0;
  if (orders && step == APPEND) {
    expand(values[4], ORDER_PAYLOADS[random() % 2], random());
    if (strstr(statements[APPEND], "$6")) expand(values[5], ORDER_METADATA, random());
  }
  if (ids) *(char *)mempcpy(values[6], ids + random() % id_count * (ID_LENGTH + 1), ID_LENGTH) = 0;
}

// Returns the version (quot) and the stream (rem) of an event of -f.
static ldiv_t place_of(long event) {
  long first = event / events / open_streams * open_streams, left = stream_count - first;
  ldiv_t place = ldiv(event - first * events, left < open_streams ? left : open_streams);
  place.rem += first;
  return place;
}

static void print_rows(void) {
  char values[MAX_PARAMETERS][MAX_VALUE];
  statements[APPEND] = "$5 $6";
  for (long event = 0; event < (long)stream_count * events; event++) {
    ldiv_t place = place_of(event);
    set_values(values, APPEND, place.rem, place.quot);
    printf("%s\t%s\t%s\t%s\n", values[0], values[3], values[4], values[5]);
  }
}

static void put_step(struct client *client, enum step step) {
  char values[MAX_PARAMETERS][MAX_VALUE];
  set_values(values, step, client->stream, pipeline ? events : versions[client->stream]);
  if (postgres) put_postgres(step, values);
  else put_resp(statements[step], values);
  client->step = step;
}

// Returns false if all operations of -n or -f have begun.
static bool begin_operation(struct client *client, double time) {
  int count = pipeline ? pipeline : 1;
  if (limit && count > limit - begun) count = limit - begun;
  if (count == 0) return false;
  for (int i = 0; i < count; i++, begun++) {
    if (open_streams) client->stream = place_of(begun).rem;
    else client->stream = random() % (stream_count / client_count) * client_count + (client - clients);
    put_step(client, *statements[LOAD] ? LOAD : APPEND);
  }
  client->started = time;
  flush(client);
  client->unread_values = client->in_flight = count;
  return true;
}

static void write_ids(struct client *client) {
  static const char key[] = "event_id\r\n";
  static long seen;
  char *at = client->in, *stop = at + client->length;
  while ((at = memmem(at, stop - at, key, strlen(key)))) {
    at += strlen(key);
    at += *at == '$' ? strlen("$36\r\n") : 1;
    if (seen++ % ID_SAMPLE == 0) fprintf(id_output, "%.*s\n", ID_LENGTH, at);
  }
}

// Handles a complete reply, and returns true if it ends the operation.
static bool end_step(struct client *client) {
  if (client->step == APPEND) {
    if (!pipeline) versions[client->stream]++;
    if (id_output) write_ids(client);
    return true;
  }
  int expected = events * client->in_flight;
  if (client->payloads != expected) errx(1, "loaded %d events, not %d", client->payloads, expected);
  if (!*statements[APPEND]) return true;
  put_step(client, APPEND);
  flush(client);
  return false;
}

static void *map(const char *path, size_t element_size, long *elements) {
  int file = open(path, O_RDWR);
  off_t size = lseek(file, 0, SEEK_END);
  void *start = mmap(NULL, size, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_POPULATE, file, 0);
  if (start == MAP_FAILED) err(1, "%s", path);
  *elements = size / element_size;
  return start;
}

// Wakes the poller, with an event that has no client, whenever an operation of -r is due.
static int start_timer(int poller) {
  int timer = timerfd_create(CLOCK_MONOTONIC, 0);
  struct timespec interval = {0, 1000000000 / pace};
  if (timerfd_settime(timer, 0, &(struct itimerspec){interval, interval}, NULL)) err(1, "timer");
  epoll_ctl(poller, EPOLL_CTL_ADD, timer, &(struct epoll_event){EPOLLIN, {.ptr = NULL}});
  return timer;
}

static void parse_options(int count, char **arguments) {
  for (int option; (option = getopt(count, arguments, "+oc:s:n:p:r:f:w:i:")) != -1;) {
    if (option == 'o') orders = true;
    else if (option == 'c') first_command = optarg;
    else if (option == 's') stream_count = atoi(optarg);
    else if (option == 'n') limit = atol(optarg);
    else if (option == 'p') pipeline = atoi(optarg);
    else if (option == 'r') pace = atoi(optarg);
    else if (option == 'f') open_streams = atoi(optarg);
    else if (option == 'i') ids = map(optarg, ID_LENGTH + 1, &id_count);
    else if (option != 'w') exit(2);
    else if (!(id_output = fopen(optarg, "w"))) err(1, "%s", optarg);
  }
  if (pace < 0 || pace == 1 || (pace && limit)) errx(2, "-r must be at least 2, and excludes -n");
  if (orders) parameters = MAX_PARAMETERS;
  if (pipeline < 0 || pipeline > MAX_IN_FLIGHT) errx(2, "-p must be at most %d", MAX_IN_FLIGHT);
}

int main(int count, char **arguments) {
  parse_options(count, arguments);
  count -= optind - 1;
  arguments += optind - 1;
  if (count == 3 && open_streams > 0 && strcmp(arguments[1], "rows") == 0) {
    events = atoi(arguments[2]);
    print_rows();
    return 0;
  }
  if (count != 10) errx(2, "expected the 9 arguments that aggregate-client.c describes");
  postgres = strcmp(arguments[1], "postgres") == 0;
  client_count = atoi(arguments[3]);
  long streams;
  versions = map(arguments[5], sizeof *versions, &streams);
  if (stream_count == 0 || stream_count > streams) stream_count = streams;
  events = atoi(arguments[6]);
  if (open_streams) limit = (long)stream_count * events;
  payload_bytes = atoi(arguments[7]);
  statements[LOAD] = arguments[8];
  statements[APPEND] = arguments[9];
  if (client_count < 1 || client_count > MAX_CLIENTS || client_count > stream_count) errx(2, "invalid CLIENTS");
  if (strlen(arguments[8]) > MAX_STATEMENT || strlen(arguments[9]) > MAX_STATEMENT) errx(2, "statement too long");

  int poller = epoll_create1(0);
  char *port = arguments[2];
  for (struct client *client = clients; client < clients + client_count; client++) {
    open_client(client, strtol(port, &port, 10));
    port = *port == ',' ? port + 1 : arguments[2];
    epoll_ctl(poller, EPOLL_CTL_ADD, client->socket, &(struct epoll_event){EPOLLIN, {.ptr = client}});
  }
  srandom(getpid());
  double started = now(), deadline = started + atof(arguments[4]);
  int active = 0, idle_count = 0, timer = pace ? start_timer(poller) : -1;
  struct client *idle[MAX_CLIENTS];
  for (int i = 0; i < client_count; i++) {
    if (pace) idle[idle_count++] = clients + i;
    else active += begin_operation(clients + i, now());
  }
  long operations = 0;
  while (active > 0 || (pace && now() < deadline)) {
    for (double due; idle_count > 0 && (due = started + (double)begun / pace) <= now() && due < deadline;) {
      active += begin_operation(idle[--idle_count], due);
    }
    struct epoll_event ready[MAX_CLIENTS];
    int ready_count = epoll_wait(poller, ready, MAX_CLIENTS, 60000);
    if (ready_count == 0) errx(1, "no reply for a minute");
    for (int i = 0; i < ready_count; i++) {
      struct client *client = ready[i].data.ptr;
      if (!client && read(timer, &(uint64_t){0}, 8) < 0) err(1, "timer");
      if (!client || !receive(client) || !end_step(client)) continue;
      double time = now(), micros = (time - client->started) * 1e6;
      histogram[micros < MAX_MICROS ? (int)micros : MAX_MICROS] += client->in_flight;
      operations += client->in_flight;
      if (pace) idle[idle_count++] = client;
      if (pace || (!limit && time >= deadline) || !begin_operation(client, time)) active--;
    }
  }
  double rate = operations / (now() - started);
  int p99 = 0;
  for (long seen = histogram[0]; seen < operations * 0.99; seen += histogram[++p99]) {}
  printf("%.1f %d %ld\n", rate, p99, operations);
}
