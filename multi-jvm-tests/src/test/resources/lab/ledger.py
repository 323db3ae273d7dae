#!/usr/bin/python3
"""ledger.py DSN API GATEWAY...

Commits numbered rows through each Gateway, and connects to the API, until the input ends. It then prints a report as
JSON. The addresses are HOST:PORT. Each client has a pooled session, and connects again after an error.
"""
import itertools, json, socket, sys, threading, time
import psycopg2

dsn, api, *gateways = sys.argv[1:]
ended = threading.Event()
numbers = itertools.count(time.time_ns())
acknowledged, unexplained, pauses, api_gaps = [], [], [0], [0]


def listens(address):
    try:
        socket.create_connection(address.split(":"), timeout=1).close()
        return True
    except OSError:
        return False


def connect(gateway):
    host, port = gateway.split(":")
    connection = psycopg2.connect(dsn, host=host, port=port, connect_timeout=60, tcp_user_timeout=10000,
                                  keepalives_idle=5, keepalives_interval=2)
    connection.autocommit = True
    return connection.cursor()


def write(gateway):
    cursor = None
    while not ended.wait(0.2):
        if not cursor and not listens(gateway):
            continue
        began, number = time.monotonic(), next(numbers)
        try:
            cursor = cursor or connect(gateway)
            cursor.execute("INSERT INTO ledger VALUES (%s)", [number])
            acknowledged.append(number)
            pauses.append(time.monotonic() - began)
        except psycopg2.Error as error:
            cursor = None
            # A Gateway that stops closes its port before it disconnects its clients.
            if listens(gateway):
                unexplained.append(f"{time.strftime('%T')} {gateway}: {error.pgcode} {error}")


def watch_api():
    reached = time.monotonic()
    while not ended.wait(0.5):
        if listens(api):
            reached = time.monotonic()
        api_gaps.append(time.monotonic() - reached)


connect(gateways[0]).execute("CREATE TABLE IF NOT EXISTS ledger (id bigint PRIMARY KEY)")
threads = [threading.Thread(target=write, args=[gateway]) for gateway in gateways] + [threading.Thread(target=watch_api)]
for thread in threads:
    thread.start()
while not acknowledged:
    time.sleep(0.1)
# The first rows have waited for logins and for the wake.
del pauses[1:]
print("writing", flush=True)
sys.stdin.read()
ended.set()
for thread in threads:
    thread.join()
stored = connect(gateways[0])
stored.execute("SELECT id FROM ledger")
print(json.dumps({"acknowledged": len(acknowledged), "lost": len(set(acknowledged) - {row[0] for row in stored}),
                  "errors_while_gateway_was_up": unexplained, "longest_pause_s": round(max(pauses), 2),
                  "pauses_over_1_s": [round(pause, 1) for pause in pauses if pause > 1],
                  "longest_time_without_api_s": round(max(api_gaps), 2)}))
