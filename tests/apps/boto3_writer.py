"""boto3 with its default retries puts numbered items. See tests/harness/apps.py."""

import itertools
import sys
import time

import boto3
from botocore.exceptions import BotoCoreError, ClientError


def write(table: str, port: str) -> None:
    client = boto3.client("dynamodb", endpoint_url=f"http://127.0.0.1:{int(port)}")
    for number in itertools.count():
        try:
            client.put_item(TableName=table, Item={"id": {"S": str(number)}})
            print("acknowledged", number, flush=True)
        except ClientError as error:
            print("error reply:", error, flush=True)
        except BotoCoreError as error:
            print("no reply:", error, flush=True)
        time.sleep(0.05)


if __name__ == "__main__":
    {"write": write}[sys.argv[1]](*sys.argv[2:])
