"""An application that falls behind: it writes ten records, and commits the first four. Argument: the Secret's folder."""

import sys
from pathlib import Path

import clients

connection = clients.from_keys(Path(sys.argv[1]))
clients.write(connection, "carts", [f"cart-{number}" for number in range(10)])

consumer = clients.subscribe(connection, "carts", "carts")
records = [clients.next_record(consumer) for _ in range(4)]
consumer.commit(message=records[-1], asynchronous=False)
consumer.close()
