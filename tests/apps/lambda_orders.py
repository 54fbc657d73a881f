"""A function for DynamoDB Streams as it is written for AWS Lambda, with partial batch responses."""

import datetime
from typing import Any

from boto3.dynamodb.types import TypeDeserializer

deserializer = TypeDeserializer()
# Stands for the function's own database: each change as (order, event, old image, new image).
changes: list[tuple[str, str, Any, Any]] = []
refused: set[str] = set()


def image(record: Any, name: str) -> Any:
    found = record["dynamodb"].get(name)
    return found and deserializer.deserialize({"M": found})


def process(record: Any) -> None:
    if record["eventSource"] != "aws:dynamodb" or ":table/Orders/" not in record["eventSourceARN"]:
        raise ValueError(f"unexpected source of {record['eventID']}")
    datetime.datetime.fromtimestamp(record["dynamodb"]["ApproximateCreationDateTime"])
    old, new = image(record, "OldImage"), image(record, "NewImage")
    if new and new["version"] % 7 == 0 and record["eventID"] not in refused:
        refused.add(record["eventID"])
        raise TimeoutError("the database is busy")
    changes.append((image(record, "Keys")["id"], record["eventName"], old, new))


def lambda_handler(event: Any, context: Any) -> Any:
    for record in event["Records"]:
        try:
            process(record)
        except TimeoutError:
            return {"batchItemFailures": [{"itemIdentifier": record["dynamodb"]["SequenceNumber"]}]}
    return {"batchItemFailures": []}
