#!/usr/bin/python3
"""Stores orders in a DynamoDB table, and lists all of them.

usage: examples/orders.py PORT [ORDER]...
"""

import sys

import boto3


def main(port: str, *orders: str) -> None:
    # A node without access control accepts any key.
    dynamodb = boto3.resource(
        "dynamodb",
        endpoint_url=f"http://127.0.0.1:{int(port)}",
        region_name="us-east-1",
        aws_access_key_id="none",
        aws_secret_access_key="none",
    )
    table = dynamodb.Table("Orders")
    if table not in dynamodb.tables.all():
        dynamodb.create_table(
            TableName=table.name,
            KeySchema=[{"AttributeName": "id", "KeyType": "HASH"}],
            AttributeDefinitions=[{"AttributeName": "id", "AttributeType": "S"}],
            BillingMode="PAY_PER_REQUEST",
        ).wait_until_exists()
    for order in orders:
        table.put_item(Item={"id": order})
    print("orders:", *sorted(x["id"] for x in table.scan(ConsistentRead=True)["Items"]))


if __name__ == "__main__":
    if len(sys.argv) < 2:
        raise SystemExit(__doc__)
    main(*sys.argv[1:])
